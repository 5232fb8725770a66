import { describeProject } from './existing-project.ts';

describeProject('a NestJS project with Jest, CommonJS and SDK 1.21', {
  name: 'nest',
  install: ({ install }, tarball) => install(tarball),
  passes: /Tests: +(\d+) passed, \1 total/,
});
