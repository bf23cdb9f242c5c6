// Which icon stands for a file. No DOM.

/** The first whose pattern matches "TYPE NAME" counts. The name counts too, because senders often give no type. */
const SIGNS = Object.entries({
  image: /^image\//,
  video: /^video\//,
  microphone: /^audio\//,
  pdf: /^application\/pdf |\.pdf$/,
  table: /\.([ct]sv|xls.?|ods|numbers)$/,
  poll: /\.(pptx?|odp|key)$/,
  archive: /\.(zip|t?gz|tar|7z|rar|xz|bz2|zst)$/,
  code: /\.(jsonl?|xml|html?|css|ya?ml|toml|sql|sh|py|[jt]sx?|go|rs|java|c|cpp|diff|patch)$/,
  text: /^text\/|\.(docx?|odt|rtf|pages|md|txt|log[-.\d]*)$/,
});

/** Returns the name of an icon. @param {{ Name: string, Type?: string }} file */
export const signOf = ({ Name, Type }) => SIGNS.find(([, pattern]) => pattern.test(`${Type} ${Name}`.toLowerCase()))?.[0] ?? "file";
