import type { Host, NodeId } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { values } from "@coterie/state-machine";
import type { Machine } from "../src/core/machine.ts";
import type { State } from "../src/core/state.ts";
import { type Cache, ConflictError, type Coordination, createCoordination } from "../src/index.ts";
import { remoteCoordination } from "../src/remote.ts";
import { serveClients, unsteadyLink } from "./gateways.ts";

/** What a node's clients did or saw, in its order. */
export type Act =
  /** Work under a lock began, was told that the lock is lost, changed what the lock protects, or ended. */
  | { readonly type: "entered" | "told" | "wrote" | "left"; readonly lock: string; readonly token: number }
  /** A write of a file was acknowledged, or a cached read began or ended: `call` tells reads from each other. */
  | { readonly type: "acknowledged"; readonly path: string; readonly revision: number }
  | { readonly type: "asked"; readonly path: string; readonly call: number }
  | { readonly type: "read"; readonly path: string; readonly call: number; readonly revision: number }
  /** The group has ended the node's session. */
  | { readonly type: "expired"; readonly session: number }
  /** A list of clients is being changed, or was; `expected` is the only revision from which it can be. */
  | { readonly type: "ruling"; readonly isIn: boolean; readonly expected: number }
  | { readonly type: "ruled"; readonly isIn: boolean; readonly revision: number }
  /** A client asked for a file of which that list says who may have it, or was given it. */
  | { readonly type: "peeking" | "peeked"; readonly peek: number }
  /** Such a file, or the list itself, was written. */
  | { readonly type: "written"; readonly file: string; readonly revision: number }
  /** A watch went on from one revision to the next. */
  | { readonly type: "saw"; readonly after: number; readonly revision: number; readonly what: string };

export interface Member {
  readonly coordination: Coordination;
  readonly cache: Pick<Cache, "read">;
  /** Of what only some may read. */
  readonly privateCache: Pick<Cache, "read">;
  readonly isMember: boolean;
  readonly host: Host;
  readonly acts: Act[];
  /** What this member holds at present; undefined at a node without a vote. */
  readonly state: () => State | undefined;
}

/** More nodes than these have no vote. */
const votersMax = 3;

/** The list of the clients that may have a file, and the file. */
export const list = "/acl/box";
export const box = "/private/box";

export async function startMember(
  host: Host,
  nodes: readonly NodeId[],
  leaseMs: number,
  rights = false,
): Promise<Member> {
  let machine: Machine | undefined;
  const voters = nodes.slice(0, votersMax);
  const coordination = await createCoordination(host, {
    log: (host, options) => {
      machine = options.stateMachine as Machine;
      // The log would make one of its own, and this is to be looked into.
      Object.defineProperty(machine, "fresh", { value: undefined });
      return createRaft(host, { ...options, snapshotEntries: 50, trailingEntries: 10 });
    },
    voters,
    votes: voters.includes(host.id),
    rights,
    leaseMs,
  });
  const state = (): State | undefined => {
    if (machine === undefined) return undefined;
    const pieces = [...(machine.snapshot() as Iterable<Uint8Array>)];
    return values<State>().decode(pieces.length === 1 ? pieces[0]! : new Uint8Array(Buffer.concat(pieces)));
  };
  const cache = coordination.files.cache("/config");
  const isMember = voters.includes(host.id);
  const privateCache = rights && !isMember ? coordination.files.cache("/private") : cache;
  const member: Member = { coordination, cache, privateCache, isMember, host, acts: [], state };
  // Clients do not see all that members do, and are compared in what all see.
  begin(member, rights ? "/data" : "/");
  if (rights && host.id === voters[0])
    rule(member).catch((error) => {
      // No fault explains a refused option, and without the rules the invariants would check nothing.
      if (error.code === "COTERIE_OPTION") throw error;
    });
  return member;
}

/** The voters are gateways, and the other nodes are their clients. The last client needs its session only for locks. */
export async function startWithClients(
  host: Host,
  nodes: readonly NodeId[],
  leaseMs: number,
): Promise<Member> {
  const voters = nodes.slice(0, votersMax);
  if (voters.includes(host.id)) {
    const member = await startMember(host, nodes, leaseMs);
    serveClients(host, member.coordination);
    return member;
  }
  const coordination = remoteCoordination(host, unsteadyLink(host, voters, 700), { leaseMs });
  const keepsSession = host.id !== nodes.at(-1);
  const cache = keepsSession ? coordination.files.cache("/config") : coordination.files;
  const state = (): undefined => undefined;
  const client: Member = { coordination, cache, privateCache: cache, isMember: false, host, acts: [], state };
  begin(client, "/", keepsSession);
  return client;
}

/** Notes the ends of sessions and the changes in a folder. */
function begin(member: Member, folder: string, hasEphemeralFile = true): void {
  const { coordination, host, acts } = member;
  coordination.on("expired", ({ session }) => void acts.push({ type: "expired", session }));
  const up = `/up/${host.id}.${host.epoch}`;
  if (hasEphemeralFile)
    coordination.files.write(up, "", { ephemeral: true, timeoutMs: 60_000 }).catch(() => {});
  follow(member, folder).catch(() => {});
}

/** Lets clients do everything but read and write the box when they are not on its list, and notes who writes there. */
async function rule({ coordination: { files, rights }, acts }: Member): Promise<void> {
  const wait = { timeoutMs: 60_000, ifRevision: 0 };
  const written = files.watch("/", { from: 0 });
  for (const step of [
    () => files.write("/acl/all", "*", wait),
    () => rights.set("/", { read: "all", write: "all" }, wait),
    () => files.write(list, "*", wait),
    () => rights.set(box, { read: "box", write: "box" }, wait),
  ])
    await step().catch((error) => {
      // An earlier life of this node has done it.
      if (!(error instanceof ConflictError)) throw error;
    });
  for await (const { revision, path, type } of written)
    if ((path === box && type === "written") || path === list)
      acts.push({ type: "written", file: path, revision });
}

async function follow({ coordination, acts }: Member, folder: string): Promise<void> {
  let after: number | undefined;
  for await (const { revision, path, type } of coordination.files.watch(folder)) {
    if (after !== undefined) acts.push({ type: "saw", after, revision, what: `${type} ${path}` });
    after = revision;
  }
}
