// Ids that are unique without coordination. A drawn id is a label and a space, if there is a label, then `!` and 54 random bits.
// No other printable character sorts before the space and `!`, so ids have the order of their labels, even "ann" and "ann 2".

const RANDOM_PART = /(^| )![\w+/]{9}$/;

/** What the random part leaves of an id's 128 UTF-16 units, and of its 255 bytes in a document. */
const LABEL_UNITS_MAX = 117;
const LABEL_BYTES_MAX = 244;
const utf8 = new TextEncoder();

/** While a world of @coterie/simulation runs, this global has a `getRandomValues` that follows the world's seed. */
const SIMULATED: unique symbol = Symbol.for("coterie.simulatedCrypto");

export function randomBytes(count: number): Uint8Array {
  const source = (globalThis as { [SIMULATED]?: typeof crypto })[SIMULATED] ?? crypto;
  return source.getRandomValues(new Uint8Array(count));
}

/** A new id. Cuts a label that is too long. If the label is itself a drawn id, only its label counts, so that ids do not grow. */
export function drawId(label = ""): string {
  let start = label.replace(RANDOM_PART, "").slice(0, LABEL_UNITS_MAX);
  while (!start.isWellFormed() || utf8.encode(start).length > LABEL_BYTES_MAX) start = start.slice(0, -1);
  return `${start && `${start} `}!${btoa(String.fromCharCode(...randomBytes(9))).slice(3)}`;
}

/** Whether a replica id has the form of those that texts, lists and documents draw. */
export function isDrawn(id: string): boolean {
  return RANDOM_PART.test(id);
}

/** The option `replica` of the text, list or document that has drawn this id. Returns the whole id if it has no label. */
export function labelOf(id: string): string {
  return id.replace(RANDOM_PART, "") || id;
}
