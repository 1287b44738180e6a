import type { ConsensusStatus } from "@coterie/log-engine";
import { type Closable, closable, type Host, requireHost } from "@coterie/node-kit";
import { chooseOptions } from "@coterie/options";
import { LedgerOptionError } from "../errors.ts";
import { type Ledger, LedgerNode } from "../node/ledger.ts";
import { readLogKeys } from "../node/signatures/log-keys.ts";
import { type SharedLedgerOptions, sharedTable } from "../options.ts";
import { folderDisk } from "./folder-disk.ts";
import { LedgerMachine } from "./ledger-machine.ts";
import { LogWriter } from "./log-writer.ts";

/**
 * Opens this host's member of a shared ledger, to which all members can add entries. Each member has the whole ledger in its
 * own folder and signs with its own key. Resolves without waiting for a majority of members; appends wait for it. Rejects with
 * `LedgerOptionError`, `OptionError` if `host` is not a host, `LedgerDamagedError`, and errors from the log.
 */
export async function createSharedLedger(
  host: Host,
  options: SharedLedgerOptions,
): Promise<Ledger & Closable> {
  const chosen = chooseOptions("createSharedLedger", options, sharedTable, LedgerOptionError);
  const { log: openLog, voters, needsAllFounders, group, timeoutMs, key, previousKeys, ...rest } = chosen;
  const keys = readLogKeys(key, previousKeys);
  requireHost("createSharedLedger", host);
  const { signer } = keys;
  const disk = folderDisk(host.disk, `ledger/${group}`);
  const { clock } = host;
  const writer = new LogWriter();
  // Applied entries can be signed at once (`sync: true`), because they are already stored on a majority of disks.
  const settings = { ...rest, name: signer.verifier.name, sync: true };
  const machine = new LedgerMachine(disk, { clock, ...keys, settings, writer });
  writer.machine = machine;
  // Not every log has this option.
  const founding = !needsAllFounders && { needsAllFounders };
  writer.log = await openLog(host, { group, voters, stateMachine: machine, timeoutMs, ...founding });
  const { merkleLog, publisher } = machine;
  const fail = (cause: Error): void => host.fail(cause);
  const hasPeers = (): boolean => {
    // Some logs can change their members.
    const now: Partial<ConsensusStatus> = writer.log.status();
    return [...voters, ...(now.voters ?? []), ...(now.learners ?? [])].some((id) => id !== host.id);
  };
  return closable(new LedgerNode({ disk, clock, signer, merkleLog, writer, publisher, fail, hasPeers }));
}
