/** Shows untrusted text as it is in Markdown. A backtick would end the span, and a line break the block around it. */
export const codeSpan = (text: string): string => `\`${text.replaceAll(/[`\s]/g, ' ') || ' '}\``;
