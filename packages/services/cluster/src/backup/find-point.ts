// Serves a restore that reads only one archive.
import type { TokenTable } from "../core/token-table.ts";
import type { Archive } from "./archive.ts";
import { isDamage } from "./branches.ts";
import { findPaths, type RestorePath } from "./paths.ts";
import { documentKey } from "./points.ts";
import type { Segment } from "./segment.ts";

export interface RestorePoint extends RestorePath {
  readonly tokens: TokenTable | undefined;
  readonly documents: ReadonlyMap<string, number>;
}

/** Reads the best path into memory, and makes the archive return it. */
export async function findPoint(archive: Archive, at?: number): Promise<RestorePoint> {
  const clock = { now: () => 0, wall: () => Number.POSITIVE_INFINITY, wake: () => () => {} };
  for await (const path of findPaths(archive, { at, clock, signal: new AbortController().signal }))
    try {
      const [parts, segments]: [Uint8Array[], Segment[]] = [[], []];
      for await (const part of path.parts()) parts.push(part);
      for await (const segment of path.segments()) segments.push(segment);
      Object.assign(archive, { parts: () => parts, segments: () => segments });
      const keys = segments.flatMap((one) =>
        one.documents.map(({ name }) => [documentKey(one.header, name), one.number] as const),
      );
      return {
        ...path,
        tokens: segments.findLast(({ header }) => header.tokens)?.header.tokens,
        documents: new Map(keys),
      };
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
  throw archive.missing("bases/");
}
