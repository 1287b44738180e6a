import { randomBytes } from "node:crypto";
import type { Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { insist } from "@coterie/service-kit/internal";
import type { Store } from "@coterie/store";
import {
  apiOf,
  type Command,
  type Done,
  type LeaseId,
  type Query,
  type Result,
  type ServerApi,
  type ServerCommand,
  type Step,
} from "@coterie/store/internal/face";
import type { Accounts } from "../access/accounts.ts";
import { Rights } from "../access/rights.ts";
import { encodeShared, readShared, type Shared } from "../access/shared-state.ts";
import { Tokens } from "../access/tokens.ts";
import * as errors from "../etcd-errors.ts";
import type { ResponseHeader } from "../gen/etcd.ts";
import { checkAlarms, raiseNoSpace } from "./maintenance/alarms.ts";

/** The credentials that came with a request. */
export interface Caller {
  readonly token?: string | undefined;
  /** The common name in the client's certificate. */
  readonly certificate?: string | undefined;
  /** Applies to the writes of this call. */
  readonly wait?: Wait | undefined;
  /** Whether the writes end earlier work, such as a lock. They then outlast both an overload and the call. */
  readonly insists?: boolean;
}

/** Throws if the caller lacks a permission. */
export type PermissionCheck = (rights: Rights) => void;

const nothing: Query = { revision: 0, if: [], do: [], else: [] };
const unauthenticated = "";

/** The store with permission checks and response headers, as the services use it. */
export class Backend {
  readonly store: Store;
  readonly api: ServerApi;
  readonly host: Host;
  /** The interval of progress notifications for watches without events. */
  progressMs = 600_000;
  /** The largest number of operations in a transaction. */
  txnOpsMax = 128;
  readonly #clusterId: string;
  #term = { value: 1, readAt: -1 };
  readonly #tokens: Tokens;
  readonly #memberId: string;
  #sharedAt = -1;
  #shared: Shared = readShared("");
  readonly #rights: Map<string, Rights> = new Map();

  /** `clusterId` is used until the shared state has one. */
  constructor(host: Host, store: Store, clusterId: string, memberId: string) {
    this.host = host;
    this.store = store;
    this.api = apiOf(store);
    this.#clusterId = clusterId;
    this.#memberId = memberId;
    this.#tokens = new Tokens(host.clock);
  }

  get clusterId(): string {
    return this.shared.clusterId ?? this.#clusterId;
  }

  /** The log's term, which is read at most once in a millisecond, because every response needs it. */
  get #raftTerm(): number {
    const now = Math.floor(this.host.clock.now());
    if (now !== this.#term.readAt)
      this.#term = { value: (this.api.status() as { term?: number }).term ?? 1, readAt: now };
    return this.#term.value;
  }

  header(revision: number = this.api.revision): ResponseHeader {
    return { clusterId: this.clusterId, memberId: this.#memberId, revision, raftTerm: this.#raftTerm };
  }

  /** The shared state, from this member's copy. */
  get shared(): Shared {
    const { changes, text } = this.api.kept;
    if (changes === this.#sharedAt) return this.#shared;
    const next = readShared(text);
    if (next.seal !== this.#shared.seal) this.#tokens.clear();
    this.#shared = next;
    this.#sharedAt = changes;
    this.#rights.clear();
    return next;
  }

  permissionsOf(caller: Caller): Rights {
    const { accounts } = this.shared;
    const name = accounts.isEnabled ? this.#nameOf(caller) : undefined;
    const known = this.#rights.get(name ?? unauthenticated);
    if (known !== undefined) return known;
    const rights = new Rights(accounts, name);
    this.#rights.set(name ?? unauthenticated, rights);
    return rights;
  }

  #nameOf({ token, certificate }: Caller): string | undefined {
    // An empty common name is not a user.
    if (token === undefined) return certificate || undefined;
    const { accounts, seal } = this.shared;
    const name = this.#tokens.userOfToken(token, accounts, seal);
    if (name === undefined) throw errors.invalidToken();
    return name;
  }

  tokenFor(name: string): string {
    const { accounts, seal } = this.shared;
    return this.#tokens.issue(name, accounts, seal);
  }

  /**
   * Checks the caller's permissions. If the check fails, it is repeated with the latest shared state before the caller is
   * rejected. Returns the version of the shared state that was used.
   */
  async authorize(caller: Caller, check: PermissionCheck): Promise<number> {
    try {
      check(this.permissionsOf(caller));
    } catch {
      await this.catchUp();
      check(this.permissionsOf(caller));
    }
    return this.#sharedAt;
  }

  /** The keys of a lease, from this member's copy. */
  readonly keysOfLease = (lease: LeaseId): Iterable<string> => this.api.lease(lease)?.keys ?? [];

  /** Proposes a command. If permissions have changed since the check, the store rejects it, and both steps are repeated. */
  async propose(command: Command | ServerCommand, caller: Caller, check: PermissionCheck): Promise<Result> {
    // The caller needs permissions for all keys of the lease, and another member may have attached a key a moment ago.
    if (this.shared.accounts.isEnabled && usesLease(command)) await this.catchUp();
    // Version 2 lifts the store's limits on changes and leases. A plain put meets neither, and has a faster encoding without it.
    const stated = isPlainPut(command) ? command : { ...command, version: 2 };
    for (;;) {
      const guard = await this.authorize(caller, check);
      if (this.shared.alarms.length > 0) await checkAlarms(this, command);
      const write = (wait?: Wait): Promise<Result> => this.api.propose({ ...stated, guard }, wait);
      const result = await this.#translate(caller.insists ? insist(write) : write(caller.wait));
      if (result.refused === "full") await raiseNoSpace(this);
      if (result.refused !== "guard") return result;
      await this.catchUp();
    }
  }

  /** Proposes a command that no client has asked for. */
  proposeAsServer(command: Command | ServerCommand): Promise<Result> {
    return this.#translate(this.api.propose(command));
  }

  async read(query: Query, isSerializable: boolean, caller: Caller, check: PermissionCheck): Promise<Result> {
    const result = await this.#translate(
      this.api.read(query, isSerializable ? { consistency: "stale" } : {}),
    );
    // Checks permissions after the read, because a linearizable read also updates this member's copy of the permissions.
    check(this.permissionsOf(caller));
    return result;
  }

  /** Waits until this member has applied everything that was committed before the call. */
  async catchUp(): Promise<void> {
    await this.#translate(this.api.read(nothing, {}));
  }

  /** Updates the shared state. Tries again if another member has updated the state in the meantime. */
  async updateShared(next: (shared: Shared, now: number) => Shared): Promise<Done> {
    for (;;) {
      await this.catchUp();
      const kept = encodeShared(next(this.shared, this.#sharedAt));
      const result = await this.#translate(this.api.propose({ type: "keep", kept, guard: this.#sharedAt }));
      if (result.refused === undefined) return result;
    }
  }

  changeAccounts(caller: Caller, next: (accounts: Accounts, now: number) => Accounts): Promise<Done> {
    return this.updateShared((shared, now) => {
      this.permissionsOf(caller).requireRoot();
      const accounts = next(shared.accounts, now);
      const isNew = accounts.isEnabled && !shared.accounts.isEnabled;
      return { ...shared, accounts, seal: isNew ? randomBytes(32).toString("base64url") : shared.seal };
    });
  }

  async #translate(answer: Promise<Result>): Promise<Result> {
    try {
      return await answer;
    } catch (error) {
      throw (errorsByName[(error as Error).name] ?? errors.timedOut)();
    }
  }
}

function isPlainPut(command: Command | ServerCommand): boolean {
  if (command.type !== "transaction" || command.do.length !== 1 || command.else.length > 0) return false;
  const [step] = command.do as readonly [Step];
  return step.type === "put" && step.lease === 0;
}

function usesLease(command: Command | ServerCommand): boolean {
  if (command.type !== "transaction") return command.type === "revoke" || command.type === "renew";
  return [...command.do, ...command.else].some(putsToLease);
}

function putsToLease(step: Step): boolean {
  if (step.type === "nested") return [...step.do, ...step.else].some(putsToLease);
  return step.type === "put" && step.lease !== 0;
}

/** etcd's errors for log errors, by name. Any other error means that there is no majority, or an election in progress. */
const errorsByName: Readonly<Record<string, () => Error>> = {
  CommandTooLargeError: errors.tooLarge,
  MembersBehindError: errors.membersBehind,
  BusyError: errors.tooMany,
  StoppedError: errors.stopped,
};
