// What a confirmation is on the wire.

/** A confirmation is a reaction with this emoji. */
export const CONFIRMED = "✅";
