/** 32 bits of FNV-1a over the name's UTF-8 bytes. 0 is reserved. */
export function channelId(name: string): number {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(name)) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0 || 1;
}
