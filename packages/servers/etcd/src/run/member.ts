import { existsSync } from "node:fs";
import { join } from "node:path";
import { folderOwner, type HostOptions, keysFromSecretFile } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import {
  authorizeLocal,
  closedLinks,
  guardConsole,
  type NodeOptions,
  type RunningNode,
  readTlsFiles,
  refuseConsole,
  type ServerProcess,
} from "@coterie/service-kit/internal/node";
import { createStore, type Store, type StoreOptions } from "@coterie/store";
import { apiOf, stateLimits } from "@coterie/store/internal/face";
import { readShared } from "../access/shared-state.ts";
import { EtcdOptionError } from "../errors.ts";
import type { TlsOptions } from "../options.ts";
import { etcdPanels } from "../panels.ts";
import { openServer } from "../server.ts";
import type { TlsFiles } from "./client-flags.ts";
import { requireLogin, restore } from "./first-start.ts";
import type { Configuration } from "./flags.ts";

/** etcd limits requests to 1.5 MiB. A log command is a little larger than the keys and values that it contains. */
const commandBytesMax = 4 << 20;

export const layout: Pick<NodeOptions, "group" | "replicated"> = {
  group: "store",
  replicated: ["raft", "state"],
};

export interface Member {
  readonly address: string;
  readonly consoleUrl?: string;
}

/** Starts a node with a store and a server. If it throws, nothing stays open. */
export async function startMember(
  configuration: Configuration,
  start: ServerProcess["start"],
): Promise<Member> {
  const { data, advertise, peerUrls, name, closedAdvice, server, consolePort } = configuration;
  const guard = { flag: "--console", isInsecure: configuration.insecureConsole };
  if (consolePort !== undefined && (configuration.rootPassword || configuration.tls?.clientCa))
    refuseConsole(guard);
  const tls = configuration.tls ? await readTls(configuration.tls) : null;
  const [first, ...listeners] = configuration.ports.map(({ isSecure, ...port }) => ({
    ...port,
    tls: isSecure ? tls : null,
  }));
  const host = await hostOptions(configuration);
  // A member that has joined may be restarted with the flags of a first member.
  const isFirst = !configuration.joins && host.id === configuration.id;
  const voters = isFirst ? [...new Set([...configuration.members.keys(), host.id])] : [];
  const options = {
    ...server,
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
  // Decided before the start, because the repair of damaged data deletes the folder.
  const folder = join(data, "state");
  const isOnDisk = (server.quotaBytes ?? 0) > stateLimits.bytesMax || existsSync(folder);
  let member: Member;
  await start(host, async (node) => {
    const store = await openStore(node, { voters, ...(isOnDisk && { folder }) }, configuration);
    const { address } = node.use(
      await openServer(node.host, store, options, async (backend) => {
        if (configuration.restore) await restore(backend, configuration.restore, server.quotaBytes);
        if (configuration.rootPassword) await requireLogin(backend, configuration.rootPassword);
      }),
    );
    member = { address };
    if (consolePort === undefined) return;
    const { createConsole } = await import("@coterie/console");
    const pages = createConsole({ title: "etcd", panels: etcdPanels(store), authorize: authorizeLocal });
    const guarded = guardConsole(pages, guard, {
      catchUp: (wait) => store.get("\0", wait),
      hasLogins: () => mayHaveLogins(store),
    });
    member = { address, consoleUrl: await node.serve(guarded, consolePort) };
  });
  return member!;
}

/** An import brings its users after its keys. */
function mayHaveLogins(store: Store): boolean {
  const { accounts, importer } = readShared(apiOf(store).kept.text);
  return accounts.isEnabled || importer !== undefined;
}

async function hostOptions(configuration: Configuration): Promise<HostOptions> {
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
  // As in etcd, a member joins without the cluster's token. Its folder then has the host's default name.
  const isNameless = (joins || hasJoined) && (cluster ?? "coterie") === "coterie";
  const shared = { id, directory: data, isNameless, ...(cluster && { cluster }) };
  if (configuration.closedAdvice !== undefined)
    return { ...shared, listen: "tcp://127.0.0.1:*", transport: closedLinks() };
  const announced = peerUrls[0]?.replace(/^\w+:\/\//, "");
  const listen = configuration.listen ?? members.get(configuration.id) ?? "127.0.0.1:*";
  const everywhere = /^(0\.0\.0\.0|\[::\]):/;
  const advertised = listen.endsWith("*")
    ? undefined
    : (announced ?? listen).replace(everywhere, "127.0.0.1:");
  // Names in the flags of a member that has joined are not node ids. The leader tells such a member about the others.
  const peers = joins || hasJoined ? [] : [...members].map(([peer, at]) => [peer, `tcp://${at}`]);
  return {
    ...shared,
    listen: `tcp://${listen}`,
    peers: Object.fromEntries(peers),
    transport: {
      insecure,
      ...(advertised !== undefined && advertised !== listen && { advertise: `tcp://${advertised}` }),
      ...(secretFile && { security: await keysFromSecretFile(secretFile) }),
    },
  };
}

async function openStore(
  node: RunningNode,
  options: Pick<StoreOptions, "voters" | "folder">,
  { timing, closedAdvice }: Configuration,
): Promise<Store> {
  const log: StoreOptions["log"] = (host, ofLog) => node.logs(createRaft)(host, { ...ofLog, ...timing });
  const store = node.use(await createStore(node.host, { ...options, log, commandBytesMax }));
  const { voters } = node.groups.get(layout.group)!.status();
  if (closedAdvice === undefined || voters.length <= 1) return store;
  throw new EtcdOptionError(`This server's cluster has ${voters.length} voters. ${closedAdvice}`);
}

async function readTls({ cert, key, clientCa, ...rest }: TlsFiles): Promise<TlsOptions> {
  return {
    ...rest,
    ...(await readTlsFiles({ cert, key, clientCa }, { cert: "--cert-file", key: "--key-file" })),
  };
}
