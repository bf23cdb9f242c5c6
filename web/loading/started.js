// The server links this after main.js, so it runs only if the page has started. See notice.css.

document.documentElement.dataset.started = "";
