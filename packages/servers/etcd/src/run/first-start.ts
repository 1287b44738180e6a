// What a server does before it admits clients.

import { randomBytes } from "node:crypto";
import { sleep } from "@coterie/node-kit";
import { Marker } from "@coterie/service-kit/internal";
import { root } from "../access/accounts.ts";
import { hashPassword } from "../access/passwords.ts";
import { EtcdError, EtcdOptionError } from "../errors.ts";
import { statusOf } from "../grpc/status.ts";
import type { Backend } from "../service/backend.ts";
import { defaultBump, loadPiece, piecesOf } from "../service/maintenance/importing.ts";
import { BoltReader } from "../snapshot/bolt-reader.ts";
import { readEtcdFile } from "../snapshot/read-etcd-file.ts";

const retryMs = 200;
const newSeal = (): string => randomBytes(32).toString("base64url");

/** Tries again until the cluster has a majority. */
async function patiently<Result>({ host }: Backend, act: () => Promise<Result>): Promise<Result> {
  for (; ; await sleep(host.clock, retryMs)) {
    host.failed.throwIfAborted();
    try {
      return await act();
    } catch (error) {
      if (!(error instanceof EtcdError && error.code === statusOf("Unavailable"))) throw error;
    }
  }
}

/** Exists from `recover` or `adopt` until the member has skipped the revisions that lost writes may have had. */
export const lostWrites: Marker = new Marker("etcd", "lost-writes");

/** After a loss of writes, raises the revision and compacts the history. A client that resumes a watch then reads its keys again. */
export async function skipLostRevisions(backend: Backend): Promise<void> {
  const { api, host } = backend;
  if (!(await lostWrites.isSet(host.disk))) return;
  await patiently(backend, async () => {
    await backend.catchUp();
    await backend.proposeAsServer({ type: "load", revision: api.revision + defaultBump, entries: [] });
  });
  await lostWrites.clear(host.disk);
}

export interface Restore {
  readonly file: string;
  readonly bump: number;
}

/**
 * Fills a new cluster from a snapshot, and does nothing in a cluster that has data. The first member that claims the import
 * carries it out, and starts it again after a crash. The others wait for it.
 */
export async function restore(
  backend: Backend,
  { file, bump }: Restore,
  quotaBytes: number | null | undefined,
): Promise<void> {
  const { api, host } = backend;
  const isNew = (): boolean => api.revision === 1 && backend.shared.accounts.users.size === 0;
  const isMine = (): boolean =>
    backend.shared.importer === host.id || (backend.shared.importer === undefined && isNew());
  await patiently(backend, () => backend.catchUp());
  if (isMine()) {
    using opened = open(file);
    const { source } = opened;
    await patiently(backend, () =>
      backend.updateShared((shared) => (isMine() ? { ...shared, importer: host.id } : shared)),
    );
    if (backend.shared.importer === host.id) {
      const propose: Parameters<typeof loadPiece>[2] = (command) =>
        patiently(backend, () => backend.proposeAsServer(command));
      if (quotaBytes) await propose({ type: "limit", bytesMax: quotaBytes });
      for await (const piece of piecesOf(source))
        await loadPiece(piece, source.revision + bump, propose).catch((cause: Error) => {
          if (!cause.message.includes("space exceeded")) throw cause;
          throw new EtcdOptionError(
            `${file} does not fit into the store. Start again with an empty folder and a larger --quota-backend-bytes.`,
            { cause },
          );
        });
      const users = new Map([...source.accounts.users].map(([name, user]) => [name, { ...user, since: 0 }]));
      const finished = { accounts: { ...source.accounts, users }, seal: newSeal(), importer: undefined };
      await patiently(backend, () =>
        backend.updateShared((shared) => (shared.importer === host.id ? { ...shared, ...finished } : shared)),
      );
    }
  }
  while (backend.shared.importer !== undefined && !backend.shared.importer.startsWith("copy-"))
    await sleep(host.clock, retryMs);
}

function open(file: string): Disposable & { readonly source: ReturnType<typeof readEtcdFile> } {
  let reader: BoltReader | undefined;
  try {
    reader = new BoltReader(file);
    return { source: readEtcdFile(reader), [Symbol.dispose]: () => reader?.[Symbol.dispose]() };
  } catch (cause) {
    reader?.[Symbol.dispose]();
    throw new EtcdOptionError(`The snapshot ${file} cannot be used: ${(cause as Error).message}.`, { cause });
  }
}

/** If authentication is off, gives the user root this password and turns authentication on. */
export async function requireLogin(backend: Backend, rootPassword: string): Promise<void> {
  if (backend.shared.accounts.isEnabled) return;
  const password = await hashPassword(rootPassword);
  await patiently(backend, () =>
    backend.updateShared((shared, since) => {
      if (shared.accounts.isEnabled) return shared;
      const users = new Map(shared.accounts.users).set(root, { password, roles: [root], since });
      return { ...shared, accounts: { ...shared.accounts, users, isEnabled: true }, seal: newSeal() };
    }),
  );
}
