/**
 * Each message of a reversed connection, in either direction, has one more part in front:
 *
 *     header = 0xCA number (uint32, little-endian)
 *
 * The number tells the connection from earlier ones on the same carrier.
 */
export const reversedMagic = 0xca;

export function reversedHeader(number: number): Buffer {
  const header = Buffer.alloc(5, reversedMagic);
  header.writeUInt32LE(number >>> 0, 1);
  return header;
}
