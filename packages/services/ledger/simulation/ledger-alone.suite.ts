import type { Suite } from "@coterie/simulation";
import { readSigner } from "../src/core/signatures/keys.ts";
import type { Ledger } from "../src/index.ts";
import { openLedger } from "../src/node/open-ledger.ts";
import { type Call, key, workload } from "./workload.ts";

const signer = readSigner(key);
const settings = {
  name: signer.verifier.name,
  sync: true,
  publishMs: 200,
  segmentBytes: 2 ** 16,
  pendingBytesMax: 2 ** 26,
  witnesses: [],
  witnessMs: 1_000,
};

/** A ledger in one folder, with repeated crashes and power failures. */
export const suite: Suite<Ledger, Call> = {
  name: "ledger-alone",
  nodes: 1,
  node: (host) => {
    const { disk, clock } = host;
    return openLedger({ disk, clock, signer, settings, fail: (cause) => host.fail(cause) });
  },
  workload,
  intensity: 4,
  faults: ["crash", "pause", "clock", "disk-slow", "disk-full", "sync-fails"],
};
