// One member of a shared ledger with a witness over HTTP. It appends the entries that its parent sends, and returns their receipts.
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { type AskWitness, createSharedLedger, type LedgerLog, type OpenLedgerLog } from "../../src/index.ts";

export interface MemberSettings {
  readonly id: string;
  readonly directory: string;
  readonly peers: Readonly<Record<string, string>>;
  readonly key: string;
  readonly witnessUrl: string;
}

export type Call =
  | { readonly op: "append"; readonly entries: readonly string[] }
  | { readonly op: "receipt"; readonly index: number }
  | { readonly op: "leader" };

const { id, directory, peers, key, witnessUrl }: MemberSettings = JSON.parse(process.argv[2]!);

const ask: AskWitness = async (body, signal) => {
  const response = await fetch(witnessUrl, { method: "POST", body, signal });
  return { status: response.status, body: await response.text() };
};

const host = await createHost({ id, listen: peers[id]!, directory, peers });
host.failed.addEventListener("abort", () => {
  const { code, message } = host.failed.reason;
  process.send!({ failure: `${code}: ${message}` });
});
let raft: LedgerLog;
const log: OpenLedgerLog = async (on, options) => (raft = await createRaft(on, options));
const voters = Object.keys(peers);
const ledger = await createSharedLedger(host, { log, voters, key, witnesses: [ask], timeoutMs: 60_000 });

async function perform(call: Call): Promise<unknown> {
  if (call.op === "append") return ledger.appendAll(call.entries);
  await raft.barrier();
  return call.op === "leader" ? raft.status().leader : ledger.receipt(call.index);
}

process.on("message", ({ number, call }: { number: number; call: Call }) =>
  perform(call).then(
    (value) => process.send!({ number, value }),
    (error) => process.send!({ number, error: `${error.code}: ${error.message}` }),
  ),
);
process.on("disconnect", () => process.exit());
process.send!({ isReady: true });
