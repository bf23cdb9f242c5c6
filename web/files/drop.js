// Hands files that are dropped anywhere on the page to a composer. The browser would leave the page to show them.

import { t } from "../text/i18n.js";

// composerAt(target): the composer that gets what is dropped on this element.
export function acceptDrops({ store, find }, composerAt) {
  let isOwn = false; // a picture of the page itself is being dragged
  const onDrag = (event) => {
    const { type, dataTransfer, target, relatedTarget } = event;
    if (!dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    const accepts = !isOwn && store.shown === "room" && !document.querySelector("dialog[open]");
    const hovers = type === "dragover" || (type === "dragleave" && relatedTarget !== null);
    dataTransfer.dropEffect = accepts ? "copy" : "none";
    find("room-page").dataset.dropHint = t("Drop files to attach them");
    find("room-page").classList.toggle("dropping", accepts && hovers);
    if (type !== "drop" || !accepts) return;
    const composer = composerAt(target);
    const items = [...dataTransfer.items].filter(({ kind }) => kind === "file");
    const files = items.filter((item) => !item.webkitGetAsEntry()?.isDirectory);
    composer.tray.add(files.map((item) => item.getAsFile()));
    if (files.length < items.length) composer.showError(t("A folder cannot be sent. Drop its files, or a ZIP archive."));
  };
  for (const type of ["dragover", "dragleave", "drop"]) addEventListener(type, onDrag);
  for (const type of ["dragstart", "dragend"]) addEventListener(type, () => (isOwn = type === "dragstart"));
}
