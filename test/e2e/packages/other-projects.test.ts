import { runIn } from '../../support/packages.ts';
import { describeProject } from './existing-project.ts';

describeProject('a project with pnpm, ts-node and the oldest version of each peer', {
  name: 'ts-node',
  install: ({ folder }, tarball) => runIn(folder, 'npx', '--yes', 'pnpm@12', 'add', tarball),
  passes: /All passed/,
});

describeProject(
  'a NestJS 12 project with ESM and Vitest that has no @types/pg and installs no peers',
  {
    name: 'nest',
    install: ({ install }, tarball) => install('--legacy-peer-deps', tarball),
    passes: /Tests +2 passed \(2\)/,
  },
);
