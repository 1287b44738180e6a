import dns, { type LookupAddress, type LookupOptions } from "node:dns";
import type { LookupFunction } from "node:net";
import { LastAnswers } from "@coterie/node-kit/internal";

const loopback = [
  { address: "127.0.0.1", family: 4 },
  { address: "::1", family: 6 },
];
/** A short script ends before this time, and so waits for no name that it does not need. */
const prepareMs = 1_000;

/** Returns a `lookup` for sockets. If a name has several addresses, each attempt begins with the next one. */
export function sharedLookup(firstTurn: number, urls: readonly URL[]): LookupFunction {
  const names = new Map<string, { turn: number }>();
  const answers = new LastAnswers<LookupAddress[]>();
  // The resolver may be unavailable when the client needs another node.
  const prepare = (): void => {
    for (const { hostname } of urls)
      if (!hostname.startsWith("[")) answers.ask(hostname, () => addressesOf(hostname, {})).catch(() => {});
  };
  // biome-ignore lint/plugin: Only real sockets look up names.
  if (urls.length > 1) setTimeout(prepare, prepareMs).unref?.();
  return (name, options, done) => {
    const state = names.get(name) ?? { turn: firstTurn };
    names.set(name, state);
    answers
      .ask(name, () => addressesOf(name, options), name === "localhost" ? loopback : undefined)
      .then(
        (all) => {
          // The system knows which family works best.
          const preferred = all.filter(({ family }) => family === all[0]!.family);
          const first = preferred[state.turn++ % preferred.length]!;
          if (options.all) done(null, [first, ...all.filter((one) => one !== first)]);
          else done(null, first.address, first.family);
        },
        (error: Error) => done(error, []),
      );
  };
}

function addressesOf(name: string, options: LookupOptions): Promise<LookupAddress[]> {
  return new Promise((resolve, reject) =>
    dns.lookup(name, { ...options, all: true }, (error, all) => (error ? reject(error) : resolve(all))),
  );
}
