// Only compiled: each factory's result has `close`, and its variable still accepts a wrapper without it.
import type { Broker } from "@coterie/broker";
import type { Coordination } from "@coterie/coordination";
import type { DocumentServer } from "@coterie/crdt-sync";
import type { EtcdServer } from "@coterie/etcd";
import type { Objects } from "@coterie/objects";
import type { Store } from "@coterie/store";
import type { Balancer } from "@coterie/tasks";
import type { ZooKeeper } from "@coterie/zookeeper";
import type * as factories from "./factories.ts";

type Name = keyof typeof factories;
type Handle<Of extends Name> = Awaited<ReturnType<(typeof factories)[Of]>>;

/** A program can call `close()` without a check. */
type CanClose<Value> = "close" extends keyof Value
  ? [Value["close"]] extends [() => Promise<void>]
    ? true
    : false
  : false;
type CannotClose = { [Of in Name]: CanClose<Handle<Of>> extends true ? never : Of }[Name];
type RequiresClose = { [Of in Name]: Handle<Of> extends { close: unknown } ? Of : never }[Name];

/** These handles have a `close` of their own. */
type OwnClose =
  | "connectGroup"
  | "serveClients"
  | "serveGroup"
  | "createQueues"
  | "createTasks"
  | `create${"Paxos" | "Raft" | "Zab"}${"" | "Groups"}`;

/** The compiler's error shows the names that remain. */
type None<Names extends never> = Names;

export type Checks = [
  None<CannotClose>,
  None<Exclude<RequiresClose, OwnClose>>,
  // Users implement these interfaces in fakes.
  None<
    Extract<
      keyof (Balancer & Broker & Coordination & DocumentServer & EtcdServer & Objects & Store & ZooKeeper),
      "close"
    >
  >,
];
