// Stands in for dialogs/dialog.js, so that a dialog's logic runs without a document.

export class FakeDialog {
  open = false;

  constructor({ closed = () => {} }) {
    this.closed = closed;
  }

  show() {
    this.open = true;
  }

  close() {
    if (!this.open) return;
    this.open = false;
    this.closed();
  }

  draw() {}
}
