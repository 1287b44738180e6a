export const patterns: Readonly<Record<"address" | "name" | "file" | "listed", RegExp>> = {
  address: /^tcp:\/\/[^,\s=]+:(?:\d{1,5}|\*)$/,
  name: /^dns:\/\/([^\s/:,]+):(\d{1,5})$/,
  file: /^file:(.+)$/,
  /** In a file, the scheme is optional, and the node's id may come first, as in `n1=10.0.0.1:7201`. */
  listed: /^(?:[\w.-]+=)?(?:(tcp|dns):\/\/)?([\w.-]+|\[[\w:.%-]+\]):(\d{1,5})\/?$/i,
};

/** Whether the text is a seed for a host of `withSeedLookup`. */
export function isSeed(text: string): boolean {
  return patterns.address.test(text) || needsLookup(text);
}

/** Whether the seed is a DNS name or a file. */
export function needsLookup(seed: string): boolean {
  return patterns.name.test(seed) || patterns.file.test(seed);
}
