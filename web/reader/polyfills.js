// What pdf.js uses, its legacy build does not bring, and Safari 16.4, Firefox 121 or Chrome 111 lack.
// Its worker gets a copy: run scripts/vendor_readers.py after a change.

/** @param {any} owner @param {string} name @param {Function} value */
function provide(owner, name, value) {
  if (!owner[name]) Object.defineProperty(owner, name, { value, configurable: true, writable: true });
}

export function addPolyfills() {
  provide(Promise, "withResolvers", () => {
    const resolvers = {};
    return Object.assign(resolvers, { promise: new Promise((resolve, reject) => Object.assign(resolvers, { resolve, reject })) });
  });
  // For fonts. It copies, so the old buffer stays usable.
  provide(ArrayBuffer.prototype, "transferToFixedLength", /** @this {ArrayBuffer} */ function (length = this.byteLength) {
    const copy = new Uint8Array(length);
    copy.set(new Uint8Array(this, 0, Math.min(length, this.byteLength)));
    return copy.buffer;
  });
  provide(Response.prototype, "bytes", /** @this {Response} */ async function () {
    return new Uint8Array(await this.arrayBuffer());
  });
}
