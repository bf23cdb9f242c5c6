// The feature "reader": shows PDFs, tables and text files without leaving the chat.

import { slots } from "../slots.js";
import { element } from "../ui/element.js";
import { onDemand } from "../ui/on-demand.js";

/**
 * Returns how a file is shown, or null if it can only be downloaded.
 * Its name counts too: Windows calls a CSV an Excel file, and a rotated log has no type.
 * @param {import("../protocol.js").File} file
 */
function formatOf({ Name, Type }) {
  if (Type === "application/pdf" || /\.pdf$/i.test(Name)) return "pdf";
  if (Type === "text/csv" || /\.[ct]sv$/i.test(Name)) return "table";
  return /^text\/|\/(json|xml)$/.test(Type) || /\.(log[-.\d]*|txt|out|jsonl|ya?ml|toml|ini|conf|diff|patch|sql|sh)$/i.test(Name) ? "text" : null;
}

/** @param {import("../app.js").App} app */
export function mountReader(app) {
  const dialog = document.body.appendChild(element("dialog", { className: "reader", id: "reader" }));
  const use = onDemand(app, () => import("./reader.js"), { preloads: true });
  slots.fileOpeners.add((file) => {
    const format = formatOf(file);
    return format && ((link, quote) => use(({ Reader }) => link.isConnected && !dialog.open && new Reader(app, dialog, file, format).open(link, quote)));
  });
}
