/** The first byte of every encoding: its type and the version of the format. Decoders reject all other kinds. */
export const kind = {
  versionVector: 0x11,
  causalContext: 0x12,
  dottedVersionVectorSet: 0x13,
  intervalTreeClock: 0x14,
  matrix: 0x15,
} as const;

/** One of the values of `kind`. */
export type Kind = (typeof kind)[keyof typeof kind];

/** Length of the checksum at the end of every encoding. */
export const checkBytes = 4;
