import { type ChainHeader, type Header, hashHeader, isMined } from "../../src/index.ts";

/** Mines a header that follows another one. With low difficulty, this takes a few attempts. */
export function headerAfter(parent: ChainHeader, about: Partial<Header> = {}): Header {
  const header = {
    version: 4,
    previous: parent.hash,
    merkleRoot: parent.hash,
    time: parent.header.time + 600,
    bits: parent.header.bits,
    ...about,
  };
  for (let nonce = 0; ; nonce++)
    if (isMined(hashHeader({ ...header, nonce }), header.bits)) return { ...header, nonce };
}
