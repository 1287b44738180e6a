// Serves the accounts to clients outside the cluster.
import type { Host, NodeId } from "@coterie/host";
import { serveClients } from "@coterie/service-kit/clients";
import { connectSimulated, simulatedListener } from "@coterie/service-kit/simulation";
import type { Shards } from "@coterie/stack";
import type { Answer, Command, Event, Query, Result } from "./accounts.ts";

interface Bank {
  readonly ledger: Shards<Command, Result, Query, Answer, Event>;
}

const token = "the-secret-of-the-client";

/** A schema that adds this many fields with a default. */
function schemaOf(defaults: number) {
  const fields = Object.fromEntries(Array.from({ length: defaults }, (_, at) => [`memo${at}`, ""]));
  const validate = (value: unknown) => ({ value: { ...fields, ...(value as object) } as never });
  return { "~standard": { version: 1, vendor: "simulation", validate } } as const;
}

export function serveOutside(host: Host, { ledger }: Bank, defaults: number): Promise<AsyncDisposable> {
  return serveClients(host, {
    listen: simulatedListener,
    tokens: [{ name: "client", secret: token, scopes: ["accounts:write"] }],
    groups: [{ group: ledger, command: schemaOf(defaults), query: schemaOf(0) }],
  });
}

/** A client's view of the bank. It can only propose, and always passes `key`. */
export function connectFromOutside(
  host: Host,
  nodes: readonly NodeId[],
  key: string,
): Bank & AsyncDisposable {
  const client = connectSimulated(host, { nodes, token });
  const accounts = client.group("accounts");
  const propose = (command: unknown, options: object): unknown =>
    accounts.propose(command as never, { ...options, key });
  return { ledger: { propose } as never, [Symbol.asyncDispose]: () => client.close() };
}
