// Keyboard events in text fields.

// Whether the key belongs to an input method, like the Enter that confirms Chinese, Japanese or Korean text.
// Safari reports that Enter after the composition has ended, and marks it only by this code.
export const isComposed = (event) => event.isComposing || event.keyCode === 229;

// The letter of a shortcut. On a Russian keyboard, Ctrl+B is Ctrl+И. Filling in a form can send an event without a key.
export const letterOf = ({ key = "", code }) => (/^\P{ASCII}$/u.test(key) ? code.replace(/* untranslated */ "Key", "") : key).toLowerCase();

// Whether shortcuts use ⌘ instead of Ctrl.
export const isMac = () => /^(Mac|iP)/.test(navigator.platform);
