export { keepDoing } from '../../util/keep-doing.js';
export { Overloaded } from '../postgres/index.js';
