import { createHash } from "node:crypto";
import { sleep } from "@coterie/node-kit";
import type { Raft } from "@coterie/raft";
import { type MemberChange, type MemberPolicy, Reconciler, VoteKeeper } from "@coterie/service-kit/internal";
import type { Command, Query, Result } from "@coterie/store/internal/face";
import type { MemberRecord } from "../access/shared-state.ts";
import type { Calls } from "../calls.ts";
import { EtcdError } from "../errors.ts";
import * as errors from "../etcd-errors.ts";
import * as wire from "../gen/etcd.ts";
import { statusOf } from "../grpc/status.ts";
import { repeat } from "../repeat.ts";
import type { Backend, Caller } from "./backend.ts";

/** The interface for membership changes. All consensus protocols have the same interface as Raft. */
type Consensus = Raft<Command, Result, Query, Result>;

/** How often the leader checks for requested changes, and how often a caller checks whether its change is complete. */
const reconcileMs = 200;
/** How long a call waits for a change. The change continues even if the call has timed out. */
const changeMs = 4_000;
/** How long a learner may take to catch up. kubeadm gives a call two seconds, and then tries again. */
const promoteMs = 1_400;

/** A member's 64-bit id, which every member derives from the name. */
export function memberIdOf(name: string): string {
  return createHash("sha256").update(name).digest().readBigUInt64BE().toString();
}

/** The node id of a member that was added with `member add`, which provides only the member's address. */
export function nodeIdOf(peerUrl: string): string {
  const url = urlOf(peerUrl);
  if (!/^https?:$/.test(url.protocol) || url.port === "") throw errors.memberUrls();
  return idOfUrl(url);
}

function idOfUrl({ hostname, port }: URL): string {
  return `${hostname}-${port}`.replace(/[^A-Za-z0-9._-]/g, "_").slice(-64);
}

const addressOf = (peerUrl: string | undefined): string | undefined =>
  peerUrl && `tcp://${urlOf(peerUrl).host}`;

function urlOf(text: string): URL {
  try {
    return new URL(text);
  } catch {
    throw errors.memberUrls();
  }
}

/**
 * etcd's service Cluster. Any member stores a requested change in the shared state, which is the policy of the leader's
 * `VoteKeeper`. So the change survives leader changes. A new voter is a learner first, so that it never delays the cluster.
 */
export class Members implements Disposable {
  readonly #backend: Backend;
  readonly #voters: readonly string[];
  readonly #clientUrls: Readonly<Record<string, string>>;
  /** The peer URL of each member that the transport has been told. */
  readonly #told: Map<string, string> = new Map();
  /** Whether a member is known to be down. */
  isDown: (id: string) => boolean = () => false;
  /** If set, `member add` fails with this explanation. */
  joinRefusal: string | null = null;
  readonly #timer: Disposable | undefined;
  #votes: VoteKeeper | undefined;
  /** The number of attempted changes. Requests take turns, so that one that fails delays no other for long. */
  #turn = 0;
  #isClosed = false;

  /** `voters`: the members, if the log's members cannot change. `clientUrls`: addresses of members that announce none. */
  constructor(backend: Backend, voters: readonly string[], clientUrls: Readonly<Record<string, string>>) {
    this.#backend = backend;
    this.#voters = voters;
    this.#clientUrls = clientUrls;
    this.#timer = this.#consensus && this.#reconcileRegularly(this.#consensus);
  }

  get #consensus(): Consensus | undefined {
    const { log } = this.#backend.api;
    return "addLearner" in log ? (log as Consensus) : undefined;
  }

  get #current(): { readonly voters: readonly string[]; readonly learners: readonly string[] } {
    return this.#consensus?.status() ?? { voters: this.#voters, learners: [] };
  }

  /** The node ids of all voters and learners. */
  get ids(): readonly string[] {
    const { voters, learners } = this.#current;
    return [...voters, ...learners];
  }

  get term(): number {
    return this.#consensus?.status().term ?? 1;
  }

  get isLearner(): boolean {
    return this.#current.learners.includes(this.#backend.host.id);
  }

  /** Whether this member should vote, but its vote does not count yet. */
  get awaitsVote(): boolean {
    return this.#votes?.awaitsVote === true;
  }

  async #requireRoot(caller: Caller): Promise<void> {
    await this.#backend.catchUp();
    this.#backend.permissionsOf(caller).requireRoot();
  }

  /** The members, and the nodes that are being added. After `recoverQuorum`, the lost members still have records. */
  get #listed(): string[] {
    return [...new Set([...this.ids, ...this.#wanting("voter", "learner")])].sort();
  }

  #wanting(...requests: MemberRecord["wanted"][]): string[] {
    const { members } = this.#backend.shared;
    return [...members.keys()].filter((id) => requests.includes(members.get(id)!.wanted));
  }

  #list(): wire.MemberListResponse {
    const { voters } = this.#current;
    const { members } = this.#backend.shared;
    return {
      header: this.#backend.header(),
      members: this.#listed.map((id) => this.#describe(id, members.get(id), !voters.includes(id))),
    };
  }

  #describe(id: string, announced: MemberRecord | undefined, isLearner: boolean): wire.Member {
    const given = this.#clientUrls[id];
    const { clientUrls = given ? [given] : [], peerUrls = [], wanted } = announced ?? {};
    const name = clientUrls.length > 0 ? (announced?.name ?? id) : "";
    // A member that was added as a voter is listed as a voter while it catches up.
    const willVote = wanted === "voter" && announced?.isLearner !== true;
    return {
      ID: memberIdOf(id),
      name,
      peerURLs: [...peerUrls],
      clientURLs: [...clientUrls],
      isLearner: isLearner && !willVote,
    };
  }

  /** Announces this member's addresses, as soon as there is a majority. */
  async announce(clientUrls: readonly string[], peerUrls: readonly string[], name?: string): Promise<void> {
    const { id } = this.#backend.host;
    while (!this.#isClosed) {
      try {
        // After a restart, this member's copy may lack a `member update`.
        await this.#backend.catchUp();
        const known = this.#backend.shared.members.get(id);
        const wanted = { clientUrls, peerUrls: known?.hasMoved ? known.peerUrls : peerUrls, name };
        const isSame = (field: keyof typeof wanted): boolean =>
          String(known?.[field]) === String(wanted[field]);
        const hasClusterId = this.#voters.length === 0 || this.#backend.shared.clusterId !== undefined;
        if (isSame("clientUrls") && isSame("peerUrls") && isSame("name") && hasClusterId) return;
        // A `member update` may arrive before this write.
        await this.#update(id, (now) => ({
          ...now,
          ...wanted,
          peerUrls: now?.hasMoved ? now.peerUrls : peerUrls,
        }));
      } catch {
        await this.#pause();
      }
    }
  }

  #write(id: string, change: Partial<MemberRecord>): Promise<unknown> {
    return this.#update(id, (known) => ({ clientUrls: [], peerUrls: [], ...known, ...change }));
  }

  #update(id: string, next: (known: MemberRecord | undefined) => MemberRecord | undefined): Promise<unknown> {
    return this.#backend.updateShared((shared) => {
      const members = new Map(shared.members);
      const record = next(members.get(id));
      if (record === undefined) members.delete(id);
      else members.set(id, record);
      // A member that has joined later has no list of the initial voters, from which the id is derived.
      const clusterId = this.#voters.length > 0 ? this.#backend.clusterId : shared.clusterId;
      return { ...shared, members, clusterId };
    });
  }

  #pause(): Promise<void> {
    return sleep(this.#backend.host.clock, reconcileMs);
  }

  /** Throws if a URL is invalid, or belongs to a member other than `owner`. */
  #checkPeerUrls(urls: readonly string[], owner?: string): void {
    if (urls.length === 0) throw errors.memberUrls();
    const wanted = urls.map(nodeIdOf);
    const isTaken = (url: string): boolean =>
      wanted.some((id) => URL.canParse(url) && id === idOfUrl(new URL(url)));
    const { members } = this.#backend.shared;
    for (const id of this.#listed)
      if (id !== owner && members.get(id)?.peerUrls.some(isTaken)) throw errors.peerUrlExists();
  }

  /** Throws if the voters that remain could not form a majority. */
  #checkRemoval(id: string): void {
    const { voters } = this.#current;
    if (!voters.includes(id)) return;
    const remaining = voters.filter((other) => other !== id);
    if (remaining.length === 0) throw errors.tooFewStarted();
    if (remaining.filter((other) => !this.isDown(other)).length * 2 <= remaining.length)
      throw errors.unhealthy();
  }

  get #known(): string[] {
    return [...this.ids, ...this.#backend.shared.members.keys()];
  }

  #find(id: string): string {
    const found = this.#known.find((name) => memberIdOf(name) === id);
    if (found === undefined) throw errors.memberNotFound();
    return found;
  }

  /** Stores a request. Returns whether the change was completed in time. */
  async #change(
    id: string,
    change: Partial<MemberRecord>,
    isDone: () => boolean | Promise<boolean>,
    waitMs: number = changeMs,
  ): Promise<boolean> {
    if (!this.#consensus) throw errors.fixedMembers();
    await this.#write(id, change);
    const { clock } = this.#backend.host;
    for (const until = clock.now() + waitMs; !(await isDone()); await this.#pause())
      if (clock.now() >= until) return false;
    return true;
  }

  /** Whether this member knows that a removal is committed. */
  async #isRemoved(id: string): Promise<boolean> {
    if (id !== this.#backend.host.id) return !this.ids.includes(id) && !this.#backend.shared.members.has(id);
    // A removed member receives no more entries, so it never sees the end of the request.
    const consensus = this.#consensus!;
    const { membersIndex, commitIndex } = consensus.status();
    if (!this.ids.includes(id) && membersIndex <= commitIndex) return true;
    // A follower does not even receive its removal. The leader reports it in reply to any request.
    await consensus.barrier({ timeoutMs: reconcileMs }).catch(() => {});
    return consensus.status().isRemoved === true;
  }

  /** Adds the calls of etcd's service Cluster, and the call that transfers the leadership. */
  addCalls(calls: Calls): void {
    const { MemberAddRequest, MemberAddResponse, MemberListResponse, MemberRequest, MemberUpdateRequest } =
      wire;
    calls.unary("Cluster/MemberList", wire.MemberListRequest, MemberListResponse, async (request, caller) => {
      // Reads the latest state first, because a removed member may still be running without knowing about its removal.
      // Without a leader, the list helps to repair the cluster.
      if (request.linearizable || this.#backend.api.status().leader !== null) await this.#backend.catchUp();
      this.#backend.permissionsOf(caller).requireLogin();
      return this.#list();
    });
    calls.unary("Cluster/MemberAdd", MemberAddRequest, MemberAddResponse, async (request, caller) => {
      const { peerURLs, isLearner } = request;
      await this.#requireRoot(caller);
      this.#checkPeerUrls(peerURLs);
      if (this.joinRefusal !== null) throw new EtcdError(statusOf("FailedPrecondition"), this.joinRefusal);
      const id = nodeIdOf(peerURLs[0]!);
      if (this.ids.includes(id)) throw errors.peerUrlExists();
      const wanted = isLearner ? "learner" : "voter";
      const isAdded = (): boolean => this.ids.includes(id);
      if (!(await this.#change(id, { peerUrls: peerURLs, wanted, isLearner }, isAdded)))
        throw errors.timedOut();
      const { header, members } = this.#list();
      return { header, member: members.find((one) => one.ID === memberIdOf(id)), members };
    });
    calls.unary("Cluster/MemberRemove", MemberRequest, MemberListResponse, async ({ ID }, caller) => {
      await this.#requireRoot(caller);
      const id = this.#find(ID);
      this.#checkRemoval(id);
      // After a success, the operator stops the member. So it must no longer count towards the majority.
      if (!(await this.#change(id, { wanted: "gone" }, () => this.#isRemoved(id)))) throw errors.timedOut();
      const { header, members } = this.#list();
      return { header, members: members.filter((one) => one.ID !== memberIdOf(id)) };
    });
    calls.unary("Cluster/MemberPromote", MemberRequest, MemberListResponse, async ({ ID }, caller) => {
      await this.#requireRoot(caller);
      const id = this.#find(ID);
      if (!this.#current.learners.includes(id)) throw errors.memberNotLearner();
      const before = this.#backend.shared.members.get(id)?.wanted;
      const isVoter = (): boolean => this.#current.voters.includes(id);
      if (await this.#change(id, { wanted: "voter" }, isVoter, promoteMs)) return this.#list();
      // A promotion that has failed must not happen later.
      await this.#update(id, (now) => (now?.wanted === "voter" ? { ...now, wanted: before } : now));
      throw errors.learnerNotReady();
    });
    calls.unary("Cluster/MemberUpdate", MemberUpdateRequest, MemberListResponse, async (request, caller) => {
      await this.#requireRoot(caller);
      const id = this.#find(request.ID);
      this.#checkPeerUrls(request.peerURLs, id);
      await this.#write(id, { peerUrls: request.peerURLs, hasMoved: true });
      return this.#list();
    });
    // Only the leader can transfer the leadership. Clients try all members until they reach the leader.
    calls.unary("Maintenance/MoveLeader", MemberRequest, wire.Acknowledged, async ({ ID }, caller) => {
      await this.#requireRoot(caller);
      const consensus = this.#consensus;
      if (!consensus) throw errors.fixedMembers();
      const { leader, voters } = consensus.status();
      if (leader !== this.#backend.host.id) throw errors.notLeader();
      const to = voters.find((name) => memberIdOf(name) === ID);
      if (to === undefined) throw errors.badTransferee();
      if (to !== leader)
        await consensus.transferLeadership(to).catch(() => {
          throw errors.timedOut();
        });
      return { header: this.#backend.header() };
    });
  }

  #reconcileRegularly(consensus: Consensus): Disposable {
    const { host } = this.#backend;
    const policy: MemberPolicy = {
      next: () => this.#nextChange(),
      ended: () => this.#turn++,
      timeoutOf: ({ type }) => (type === "promote" ? reconcileMs : undefined),
      addressOf: (id) => addressOf(this.#backend.shared.members.get(id)?.peerUrls[0]),
    };
    const voters = (): string[] => this.#wanting("voter");
    try {
      this.#votes = VoteKeeper.open(host, consensus, { ...policy, voters, group: consensus.status().group });
    } catch {
      // Another server of this store has the keeper's channel.
    }
    const reconciler = this.#votes ?? new Reconciler(consensus as never, policy);
    return repeat(host.clock, reconcileMs, () => {
      this.#tellTransport();
      // Not awaited: a step may wait for a member that has moved. A failed step is tried again.
      reconciler.step().catch(() => {});
    });
  }

  /** Gives the transport the members' addresses. A member that has joined knows them from nowhere else. */
  #tellTransport(): void {
    const { id: own, transport } = this.#backend.host;
    const { members } = this.#backend.shared;
    for (const id of this.#told.keys()) if (!members.has(id)) this.#told.delete(id);
    for (const [id, { peerUrls, hasMoved }] of members) {
      const [url] = peerUrls;
      if (id === own || url === undefined || this.#told.get(id) === url) continue;
      this.#told.set(id, url);
      try {
        const address = addressOf(url)!;
        transport.suggest?.(id, address);
        if (hasMoved) transport.connect(id, address, { isDiscovered: true });
      } catch {
        // The transport cannot use this address, and keeps the previous one.
      }
    }
  }

  /** On the leader: brings the stored requests up to date, and returns the next step of one of them. */
  async #nextChange(): Promise<MemberChange | undefined> {
    const recordOf = (id: string): MemberRecord | undefined => this.#backend.shared.members.get(id);
    const isOutdated = (id: string): boolean => this.#reviewed(id, recordOf(id)) !== recordOf(id);
    for (const id of this.#known)
      if (isOutdated(id)) await this.#update(id, (now) => this.#reviewed(id, now));
    // A request may have arrived during these writes, and be fulfilled already.
    const open = this.#wanting("voter", "learner", "gone").filter((id) => !isOutdated(id));
    const node = open[this.#turn % open.length];
    if (node === undefined) return undefined;
    if (recordOf(node)!.wanted === "gone") return { type: "remove", node };
    return { type: this.ids.includes(node) ? "promote" : "add", node };
  }

  /** Ends a request that is fulfilled. */
  #reviewed(id: string, known: MemberRecord | undefined): MemberRecord | undefined {
    const { role, voters, learners } = this.#consensus!.status();
    if (role !== "leader") return known;
    let wanted = known?.wanted;
    if (wanted === "gone") return this.ids.includes(id) ? known : undefined;
    if (voters.includes(id) || (wanted === "learner" && learners.includes(id))) wanted = undefined;
    else if (wanted === "restore") wanted = learners.includes(id) ? "voter" : undefined;
    return wanted === known?.wanted ? known : { clientUrls: [], peerUrls: [], ...known, wanted };
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#timer?.[Symbol.dispose]();
    this.#votes?.[Symbol.dispose]();
  }
}
