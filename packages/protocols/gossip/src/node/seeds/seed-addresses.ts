import { lookup } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { isIPv6 } from "node:net";
import { decodeTextFile, splitList } from "@coterie/options";
import { patterns } from "./seed-patterns.ts";

/** Returns the current addresses of a seed. `warn` is called for each entry of a file that cannot be used. Throws DNS and disk errors. */
export async function addressesOfSeed(
  seed: string,
  warn: (problem: string) => void,
): Promise<readonly string[]> {
  const [, name, port] = patterns.name.exec(seed) ?? [];
  if (name !== undefined) {
    const found = await lookup(name, { all: true });
    return found.map(({ address }) => `tcp://${isIPv6(address) ? `[${address}]` : address}:${port}`);
  }
  const [, path] = patterns.file.exec(seed) ?? [];
  if (path === undefined) return [seed];
  const found: (readonly string[])[] = [];
  for (const listed of seedsInFile(decodeTextFile(await readFile(path)), path, warn))
    found.push(
      await addressesOfSeed(listed, warn).catch(({ message }: Error) => {
        warn(`${listed} in ${path} has no addresses yet: ${message}`);
        return [];
      }),
    );
  return [...new Set(found.flat())];
}

function seedsInFile(text: string, path: string, warn: (problem: string) => void): string[] {
  const seeds: string[] = [];
  for (const [index, line] of text.split(/\r\n|\r|\n/).entries()) {
    const entries = splitList(line.replace(/#.*|^\s*(?:\/\/|; ).*/, ""));
    // The brackets of a JSON array may have lines of their own.
    for (const entry of entries.filter((one) => !/^(?:\[|\]|---)$/.test(one))) {
      const [, scheme = "tcp", host, port] = patterns.listed.exec(entry) ?? [];
      if (Number(port) >= 1 && Number(port) <= 65_535)
        seeds.push(`${scheme.toLowerCase()}://${host}:${port}`);
      else
        warn(
          `Line ${index + 1} of the seed file ${path} has ${JSON.stringify(entry.slice(0, 80))}, which is ignored. Write HOST:PORT.`,
        );
    }
  }
  return seeds;
}
