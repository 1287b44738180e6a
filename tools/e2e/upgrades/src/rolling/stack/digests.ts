// Counts what a node does with digests. No metric shows that, so this watches the codecs of the messages and of the journal.
import type * as Codecs from "../../../../../../packages/foundation/log-engine/src/gen/log.ts";

export interface DigestCounts {
  stored: number;
  sent: number;
  received: number;
  /** Received digests for which this node has its own, of the same entry and scheme. */
  compared: number;
}

function watch<Name extends string>(
  codec: Record<Name, (...args: never[]) => unknown>,
  name: Name,
  listener: (first: never, result: never) => void,
): void {
  const original = codec[name];
  codec[name] = (...args) => {
    const result = original(...args);
    listener(args[0]!, result as never);
    return result;
  };
}

/** Resolves with counts that keep rising. */
export async function countDigests(): Promise<DigestCounts> {
  const url = new URL("gen/log.ts", import.meta.resolve("@coterie/log-engine"));
  const { DigestRecord, DigestReport }: typeof Codecs = await import(url.href);
  const counts = { stored: 0, sent: 0, received: 0, compared: 0 };
  const known = { sent: new Set<string>(), received: new Set<string>() };
  const note = (way: keyof typeof known, { digest }: Codecs.DigestReport): void => {
    if (digest === undefined) return;
    const key = [digest.index, digest.term, digest.time, digest.scheme].join();
    if (known[way].has(key)) return;
    known[way].add(key);
    counts[way]++;
    if (known.sent.has(key) && known.received.has(key)) counts.compared++;
  };
  const storedAt = new Set<number>();
  watch(DigestReport, "encode", (report) => note("sent", report));
  watch(DigestReport, "decode", (_, report) => note("received", report));
  // A compaction writes the same record again.
  watch(DigestRecord, "encode", ({ digests, wallMs }: Codecs.DigestRecord) => {
    if (digests.length > 0) counts.stored = storedAt.add(wallMs).size;
  });
  return counts;
}
