import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createHost, folderOwner, type Host, keysFromSecretFile } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createStore, type Store } from "@coterie/store";
import { apiOf, stateLimits } from "@coterie/store/face";
import { generateKeys } from "@coterie/transport";
import { EtcdOptionError } from "../errors.ts";
import type { TlsOptions } from "../options.ts";
import { openServer } from "../server.ts";
import type { TlsFiles } from "./client-flags.ts";
import { requireLogin, restore } from "./first-start.ts";
import type { Configuration } from "./flags.ts";
import { warnOfLostDisk } from "./lost-disk.ts";

/** etcd limits requests to 1.5 MiB. A log command is a little larger than the keys and values that it contains. */
const commandBytesMax = 4 << 20;

export interface Member extends AsyncDisposable {
  readonly address: string;
  readonly failed: AbortSignal;
}

/** Starts a host, a store and a server. If it throws, nothing stays open. */
export async function startMember(configuration: Configuration): Promise<Member> {
  const { members, joins, advertise, peerUrls, name, closedAdvice } = configuration;
  const tls = configuration.tls ? await readTls(configuration.tls) : null;
  const parts: AsyncDisposable[] = [];
  const close = async (): Promise<void> => {
    for (const part of parts.splice(0)) await part[Symbol.asyncDispose]();
  };
  try {
    const host = await openHost(configuration);
    parts.unshift(host);
    // A member that has joined may be restarted with the flags of a first member.
    const isFirst = !joins && host.id === configuration.id;
    const voters = !isFirst ? [] : members.size === 0 ? [host.id] : [...members.keys()];
    const store = await openStore(host, voters, configuration);
    parts.unshift(store);
    const [first, ...listeners] = configuration.ports.map(({ isSecure, ...port }) => ({
      ...port,
      tls: isSecure ? tls : null,
    }));
    const options = {
      ...configuration.server,
      voters,
      address: first!.address,
      port: first!.port,
      tls: first!.tls,
      listeners,
      advertise,
      peerUrls,
      name: name === undefined || name === host.id ? null : name,
      joinRefusal: closedAdvice ? `this member admits no other members. ${closedAdvice}` : null,
    };
    const server = await openServer(host, store, options, async (backend) => {
      if (configuration.restore)
        await restore(backend, configuration.restore, configuration.server.quotaBytes);
      if (configuration.rootPassword) await requireLogin(backend, configuration.rootPassword);
    });
    parts.unshift(server);
    return { address: server.address, failed: host.failed, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function openHost(configuration: Configuration): Promise<Host> {
  const { data, members, joins, insecure, secretFile, name, peerUrls } = configuration;
  const owner = await folderOwner(data);
  if (owner === undefined && existsSync(join(data, "member/snap/db")))
    throw new EtcdOptionError(
      `${data} has the data of etcd, which this server does not open. Use another folder, and --initial-snapshot ${join(data, "member/snap/db")}.`,
    );
  // As in etcd, the flags `--initial-*` do not change who a member is once it has started.
  const hasJoined =
    /-\d+$/.test(owner?.id ?? "") && !members.has(owner!.id) && owner!.id !== name && members.size > 0;
  const id = owner && (joins || hasJoined) ? owner.id : configuration.id;
  const cluster = configuration.cluster ?? owner?.cluster;
  const shared = { id, directory: data, ...(cluster && { cluster }) };
  if (configuration.closedAdvice !== undefined) {
    // No other process has these keys.
    const security = { ...generateKeys(), peers: new Map() };
    return createHost({ ...shared, listen: "tcp://127.0.0.1:*", transport: { security } });
  }
  const announced = peerUrls[0]?.replace(/^\w+:\/\//, "");
  const listen = configuration.listen ?? members.get(id) ?? "127.0.0.1:*";
  const everywhere = /^(0\.0\.0\.0|\[::\]):/;
  const advertised = listen.endsWith("*")
    ? undefined
    : (announced ?? listen).replace(everywhere, "127.0.0.1:");
  // Names in the flags of a member that has joined are not node ids. The leader tells such a member about the others.
  const peers = joins || hasJoined ? [] : [...members].map(([peer, at]) => [peer, `tcp://${at}`]);
  return createHost({
    ...shared,
    listen: `tcp://${listen}`,
    peers: Object.fromEntries(peers),
    transport: {
      insecure,
      ...(advertised !== undefined && advertised !== listen && { advertise: `tcp://${advertised}` }),
      ...(secretFile && { security: await keysFromSecretFile(secretFile) }),
    },
  });
}

async function openStore(
  host: Host,
  voters: readonly string[],
  configuration: Configuration,
): Promise<Store> {
  const { timing, closedAdvice, data, server } = configuration;
  const folder = join(data, "state");
  const isOnDisk = (server.quotaBytes ?? 0) > stateLimits.bytesMax || existsSync(folder);
  const store = await createStore(host, {
    log: (on, options) => createRaft(on, { ...options, ...timing }).then((log) => warnOfLostDisk(on, log)),
    voters,
    commandBytesMax,
    ...(isOnDisk && { folder }),
  });
  const { voters: now = [] } = apiOf(store).status() as { readonly voters?: readonly string[] };
  if (closedAdvice === undefined || now.length <= 1) return store;
  await store[Symbol.asyncDispose]();
  throw new EtcdOptionError(`This server's cluster has ${now.length} voters. ${closedAdvice}`);
}

async function readTls({ cert, key, clientCa, ...rest }: TlsFiles): Promise<TlsOptions> {
  return {
    ...rest,
    cert: await readFile(cert),
    key: await readFile(key),
    ...(clientCa && { clientCa: await readFile(clientCa) }),
  };
}
