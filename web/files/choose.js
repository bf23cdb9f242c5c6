// Opens the browser's file chooser.

// Call during a click. `chosen(files)` is not called if the user cancels.
export function chooseFiles({ accept = "", multiple = false }, chosen) {
  const input = Object.assign(document.createElement("input"), { type: "file", accept, multiple, hidden: true });
  input.addEventListener("cancel", () => input.remove());
  input.addEventListener("change", () => {
    input.remove();
    if (input.files.length) chosen([...input.files]);
  });
  // Safari may drop the choice of an input that is not in the document.
  document.body.append(input);
  input.click();
}
