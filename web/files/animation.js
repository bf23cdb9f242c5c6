// Tells pictures that move. A preview would hold only their first frame.

const HEAD_BYTES = 64 * 1024; // a colour profile may come first

// A GIF; a PNG that announces frames before its pixels; a WebP with that flag; a sequence in AVIF.
// eslint-disable-next-line no-control-regex -- these are bytes
const ANIMATED = /^GIF8|^.PNG(?:(?!IDAT).)*?acTL|^RIFF.{4}WEBPVP8X.{4}[\x02\x06\x0a\x0e\x12\x16\x1a\x1e"&*.26:>]|^.{4}ftyp.{0,40}avis/s;

/** Whether the picture may have several frames. @param {Blob} blob */
export const mayMove = async (blob) => ANIMATED.test(new TextDecoder("windows-1252").decode(await blob.slice(0, HEAD_BYTES).arrayBuffer()));
