// Four companies that do not trust each other record the journey of a sack of wheat in a shared ledger. If one company lies,
// the others still sign the same ledger. Here one process makes all keys; in production each company makes its own.
import { fork } from "node:child_process";
import { createBft, createKeys } from "@coterie/bft";
import { createHost } from "@coterie/host";
import { createKey, createSharedLedger, type OpenLedgerLog } from "@coterie/ledger";

const voters = ["farm", "mill", "bakery", "shop"];
const port = Number(process.env.PORT ?? 7311);
const peers = Object.fromEntries(voters.map((voter, i) => [voter, `tcp://127.0.0.1:${port + i}`]));

if (process.send === undefined) {
  const secrets = voters.map((id) => ({ id, key: createKey(`${id}.example/wheat`), ...createKeys() }));
  const validators = secrets.map(({ id, publicKey }) => ({ id, publicKey }));
  for (const secret of secrets) fork(import.meta.filename).send({ ...secret, validators, run: Date.now() });
} else
  (process as NodeJS.EventEmitter)
    .once("disconnect", process.exit)
    .once("message", async ({ id, key, privateKey, validators, run }) => {
      const host = await createHost({ id, listen: peers[id]!, directory: `data/wheat/${run}/${id}`, peers });
      const log: OpenLedgerLog = (host, options) => createBft(host, { ...options, validators, privateKey });
      const ledger = await createSharedLedger(host, { log, voters, key, timeoutMs: 240_000 });
      const place = voters.indexOf(id);
      if (place === 0) await ledger.append({ sack: 1, at: id });
      for await (const { bytes } of ledger.follow()) {
        const { sack, at } = JSON.parse(Buffer.from(bytes).toString());
        if (at === voters[place - 1]) await ledger.append({ sack, at: id });
        if (at === "shop") console.log(`${id} signs:\n${ledger.checkpoint()}`);
      }
    });
