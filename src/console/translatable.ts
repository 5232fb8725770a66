/**
 * A browser's translator replaces each text node, so Preact's updates would go to nodes that have left the page. This makes
 * each text the whole `textContent` of an element. A change then replaces the translation, and is translated in its turn.
 */
import { Fragment, h, options } from 'preact';
import type { ComponentChild, ComponentChildren, VNode } from 'preact';

/** Call it once, before any element is created. */
export function keepTextsTranslatable(): void {
  options.vnode = ({ type, props }: VNode<{ textContent?: string }>) => {
    if (typeof type !== 'string' && type !== Fragment) return;
    const children = listOf(props.children);
    if (type !== Fragment && children.every(isText)) {
      props.textContent = children.join('');
      props.children = undefined;
    } else props.children = wrapped(children);
  };
}

/**
 * Adjacent texts share a span, so that a sentence is translated whole, and stays one item in a flex or grid parent. Every
 * other child keeps its position.
 */
function wrapped(children: readonly ComponentChild[]): ComponentChildren {
  let run = '';
  return children.map((child, index) => {
    if (!isText(child)) return Array.isArray(child) ? wrapped(child) : child;
    run += String(child);
    if (isText(children[index + 1])) return null;
    const text = run;
    run = '';
    return text === '' ? null : h('span', { key: `text ${index}` }, text);
  });
}

const listOf = (children: ComponentChildren): readonly ComponentChild[] =>
  Array.isArray(children) ? (children as ComponentChild[]) : [children];

const isText = (child: unknown): child is string | number =>
  typeof child === 'string' || typeof child === 'number';
