/**
 * The first byte of an encoded value, which is followed by its content. Lengths and counts are varints. JSON never begins with
 * any of these bytes.
 */
export const kinds = {
  undefined: 0x00,
  null: 0x01,
  true: 0x02,
  false: 0x03,
  integer: 0x04,
  negative: 0x05,
  float: 0x06,
  text: 0x07,
  /** A string with a lone surrogate, which UTF-8 cannot encode: 16 bits for each code unit. */
  units: 0x08,
  bigint: 0x0b,
  date: 0x0c,
  bytes: 0x0e,
  buffer: 0x0f,
  array: 0x10,
  object: 0x11,
  /** An object without a prototype. */
  record: 0x12,
  map: 0x13,
  set: 0x14,
  /** A reference to an object that was already written, by its number. */
  again: 0x15,
  hole: 0x16,
} as const;

/** The most levels in a command or a result. A state has no limit, because a command that has made it deeper cannot be refused. */
export const depthMax = 1_000_000;
