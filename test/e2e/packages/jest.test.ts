import { describeProject } from './existing-project.ts';

describeProject('a CommonJS project with Jest and SDK 1.21', {
  name: 'jest',
  install: ({ install }, tarball) => install(tarball),
  passes: /Tests: +(\d+) passed, \1 total/,
});
