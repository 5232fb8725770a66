/** The workflow that the project had before it had a saga. */
import { proxyActivities } from '@temporalio/workflow';
import type { Activities } from './activities';

const { greet } = proxyActivities<Activities>({ startToCloseTimeout: '1 minute' });

export const greeting = (name: string): Promise<string> => greet(name);
