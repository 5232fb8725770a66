export const isLiveKey = (key = ''): boolean => /^[sr]k_live_/.test(key.trim());

export const isTestKey = (key = ''): boolean => /^[sr]k_test_/.test(key.trim());
