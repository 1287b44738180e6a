import dns, { type LookupAddress, type LookupOptions } from "node:dns";
import type { LookupFunction } from "node:net";
import { LastAnswers } from "@coterie/node-kit/internal";

const answers = new LastAnswers<LookupAddress[]>();

/** A name's addresses. If the resolver is slow, they are those of the previous lookup. */
export function addressesOf(name: string, options: LookupOptions): Promise<LookupAddress[]> {
  return answers.ask(
    JSON.stringify([name, options]),
    () =>
      new Promise((resolve, reject) =>
        dns.lookup(name, { ...options, all: true }, (error, all) => (error ? reject(error) : resolve(all))),
      ),
  );
}

/** `addressesOf` for Node's sockets. */
export const lookup: LookupFunction = (name, options, done) =>
  void addressesOf(name, options).then(
    (all) => (options.all ? done(null, all) : done(null, all[0]!.address, all[0]!.family)),
    (error: Error) => done(error, []),
  );
