import dns, { type LookupAddress, type LookupOptions } from "node:dns";
import type { LookupFunction } from "node:net";

/**
 * Returns a `lookup` for sockets. Parallel attempts share one query, because a slow query occupies a thread and cannot be
 * canceled. If a name has several addresses, each attempt begins with the next one.
 */
export function sharedLookup(firstTurn: number): LookupFunction {
  const names = new Map<string, { turn: number; query?: Promise<LookupAddress[]> | undefined }>();
  return (name, options, done) => {
    const state = names.get(name) ?? { turn: firstTurn };
    names.set(name, state);
    state.query ??= addressesOf(name, options).finally(() => {
      state.query = undefined;
    });
    state.query.then(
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
