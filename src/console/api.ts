/** The API that this page came from. A proxy may have put a path prefix before it. */
import * as http from '../client/http.js';
import type { ApiResponse, Call } from '../client/http.js';

/** The script is at `desk/desk.js` below it. */
export const API_BASE = new URL('..', import.meta.url).href.replace(/\/$/, '');

export const call = (path: string, options: Omit<Call, 'base'>): Promise<ApiResponse> =>
  http.call(path, { ...options, base: API_BASE });

export const need = <T>(path: string, options: Omit<Call, 'base'>): Promise<T> =>
  http.need<T>(path, { ...options, base: API_BASE });
