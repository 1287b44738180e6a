import { bootstrap, EntryKind } from "@coterie/log-engine";
import { FirstEntry, firstEntryHeadBytes } from "@coterie/log-engine/internal";
import { HardState } from "@coterie/replication/internal";
import { demand } from "@coterie/test-support/search/search";
import { CalledNode } from "./called-node.ts";
import { parseSurroundings } from "./histories.ts";
import { markOf } from "./member-node.ts";
import { endOf, isAhead } from "./names.ts";

/** How many writes ago a copy was taken. */
const ages = [0, 1, 2, 3, 5, 8, 13, 21, 34, 55];
const foldersMax = 90;

/** A member with the options of a deployed one. At any time, its folder may be emptied, replaced by a copy, or adopted. */
export class ReplacedNode extends CalledNode {
  /** What the folder's first start has stored about the node's role, and its option `needsAllFounders`. */
  start = this.firstStart();
  /** As in `Host`. */
  epoch = 0;
  restoredAt = 0;
  /** How the folder was made: `first`, `empty`, `copy` or `adopted`. */
  kind = "first";
  /** Whether the node still runs a release without marks. */
  isOld = this.setup.isOld === true;
  isOriginal = this.isOld || (this.start.isFounder && this.start.isHasty);
  /** The peers that have not agreed to the core's question. */
  awaitedPeers = undefined;
  /** Whether the core has dropped the entries of another charter, and is about to store a new mark for that. */
  hasDroppedLog = false;
  /** Why the process has stopped. */
  stop = undefined;
  /** The content of this node's folders, after each write. */
  copies = [];
  /** History: what this folder has found around it, and the least that its log has held until it joined an adoption. */
  around = undefined;
  adoptedEnd = { index: 0, term: 0 };

  firstStart() {
    const { first, hasty = "" } = this.setup;
    const { id } = this;
    return {
      isFounder: first.voters.includes(id),
      isWitness: first.witness === id,
      isHasty: hasty.includes(id),
    };
  }

  firstConfiguration() {
    const first = this.start.isFounder ? this.setup.first : { voters: [] };
    return bootstrap(this.id, { group: "log", ...first }).configuration;
  }

  ownOptions() {
    const { id, setup, start, epoch, restoredAt, kind } = this;
    // Members get a large first state by a snapshot, and a small one in the first entry.
    const state = new Uint8Array(setup.hasLargeState ? 0 : firstEntryHeadBytes);
    const isNew = epoch === 1 && restoredAt === 0;
    const record = isNew && kind === "first" && setup.records?.[id];
    return {
      ...{ epoch, restoredAt, isAdopted: kind === "adopted", isWitness: start.isWitness },
      marksFolder: !this.isOld,
      needsAllFounders: start.isHasty ? false : undefined,
      founding: {
        name: "log",
        firstEntry: (groupId) => FirstEntry.encode({ groupId, state }).finish(),
        // With `needsAllFounders: false`, the list of voters vouches that the group is new.
        isListed: start.isFounder && !(start.isHasty && restoredAt > 0),
        // The host has no mark for a group that it has destroyed.
        mark: isNew && this.former.length % 3 !== 1 ? this.mark : undefined,
        recorded: record ? new Map(Object.entries(record)) : undefined,
      },
    };
  }

  restart() {
    Object.assign(this, { proposal: undefined, ticket: undefined, forwardedReads: [] });
    Object.assign(this, {
      awaitedPeers: undefined,
      stop: undefined,
      hasDroppedLog: false,
      epoch: this.epoch + 1,
    });
    super.restart();
  }

  store(written) {
    const before = this.hasDroppedLog ? this.view() : undefined;
    super.store(written);
    if (before !== undefined && HardState.decode(this.hardState.record.value).folder.mark !== this.mark) {
      this.former = [
        ...this.former,
        { ...before, former: [], committed: [], applied: [], commitIndex: 0, toJSON: undefined },
      ];
      Object.assign(this, {
        led: [],
        began: [],
        committed: [],
        hasDroppedLog: false,
        isOriginal: false,
        kind: "empty",
      });
    }
    if (this.setup.copiesEachWrite) this.backUp();
    const end = endOf(this.stored());
    if (isAhead(this.adoptedEnd, end)) this.adoptedEnd = end;
  }

  backUp() {
    this.copies = [...this.copies, this.content()];
  }

  content() {
    const { hardState, journal, snapshot, start, epoch, isOld } = this;
    return { hardState, journal: [...journal], snapshot, start, epoch, isOld };
  }

  /** Starts with another folder. */
  replace(kind, { isOld, journal, ...content }, around, isConfirmed = true) {
    this.former = [...this.former, { ...this.view(), former: [], toJSON: undefined }];
    this.forgetFolder();
    const restoredAt = kind === "empty" ? 0 : content.epoch + 1;
    Object.assign(this, content, { journal: [...journal], kind, restoredAt, isOld: false });
    if (isOld) this.addBirth(isConfirmed);
    this.isOriginal = kind === "empty" && this.start.isFounder && this.start.isHasty;
    this.around = around === undefined ? undefined : parseSurroundings(around);
    this.adoptedEnd = endOf(this.stored());
    this.restart();
  }

  /** `role` is `founder`, `joiner`, `witness`, or `hasty` for a founder with `needsAllFounders: false`. */
  empty(role, around) {
    const isFounder = role === "founder" || role === "hasty";
    const isWitness = role === "witness" || (isFounder && this.setup.first.witness === this.id);
    const isHasty = role === "hasty" || (!isFounder && this.setup.staysHasty === true);
    const start = { isFounder, isWitness, isHasty };
    this.replace(
      "empty",
      { hardState: undefined, journal: [], snapshot: undefined, start, epoch: 0 },
      around,
    );
  }

  restore(age, around) {
    this.replace("copy", this.copies.at(-1 - age), around);
  }

  adopt(around) {
    this.replace("adopted", this.content(), around);
  }

  /** Starts the release with marks. An `unconfirmed` folder has got its entries after its predecessor was lost. */
  upgrade(standing, around) {
    if (standing === "unconfirmed") return this.replace("empty", this.content(), around, false);
    this.isOld = false;
    this.addBirth(true);
    this.restart();
  }

  /** The search runs today's core without marks in place of the earlier release, and adds the record that that one had. */
  addBirth(grown) {
    const stored = HardState.decode(this.hardState?.record.value ?? new Uint8Array());
    const value = HardState.encode({ ...stored, birth: { mark: markOf(this.id, 0), grown } }).finish();
    this.hardState = { record: { $case: "state", value } };
  }

  /** The releases refuse each other. */
  ignores({ mark }) {
    return this.stop !== undefined || (mark === undefined) !== this.isOld;
  }

  receive(from, message) {
    if (this.ignores(message)) return;
    const { s } = this.core;
    const isNameless = s.hasNamelessLog;
    const [history, { mark }, { commit }] = [this.history(), s.folder, s];
    super.receive(from, message);
    this.hasDroppedLog ||=
      s.folder.mark !== mark && commit === 0 && (isNameless || history !== this.history());
  }

  sendSnapshot(effect) {
    super.sendSnapshot(effect);
    if (!this.isOld) this.sent.at(-1).message.mark = this.mark;
  }

  perform(effect) {
    const { type, what, stops, voters } = effect;
    if (stops || what === "diverged") this.stop = what ?? "it disagrees with another";
    demand(what !== "went-back", "a folder that has lost nothing gives up its vote");
    if (type === "ask-peers") this.awaitedPeers = [...this.setup.nodes].filter((id) => !voters.includes(id));
    this.reach("copy adopts itself", what === "adopted-itself");
    this.reach("witness installs a snapshot", type === "restore" && this.start.isWitness);
    super.perform(effect);
  }

  /** A peer finds that it does not have the group. The answer may arrive much later. */
  askPeer(id) {
    this.awaitedPeers = this.awaitedPeers.filter((peer) => peer !== id);
  }

  peersAgree() {
    this.awaitedPeers = undefined;
    this.core.peersAgreed(this.now);
  }

  actions() {
    const { start, awaitedPeers, setup } = this;
    const own = this.isOld ? ["upgrade confirmed", "upgrade unconfirmed"] : [];
    if (this.former.length < foldersMax) {
      const roles = [
        "joiner",
        "witness",
        ...(setup.first.voters.includes(this.id) ? ["founder", "hasty"] : []),
      ];
      own.push("adopt", ...roles.map((role) => `empty ${role}`));
      const known = new Set(
        [...ages, this.copies.length - 1].filter((age) => this.copies[age] !== undefined),
      );
      own.push(...[...known].map((age) => `restore ${age}`));
    }
    const actions = own.map((name) => ({ name, kind: name.split(" ")[0] }));
    if (this.stop !== undefined) return [...actions, { name: "restart", kind: "crash" }];
    if (awaitedPeers?.length === 0) actions.push({ name: "peersAgree" });
    for (const id of awaitedPeers ?? []) actions.push({ name: `askPeer ${id}` });
    // The node refuses a witness's calls with `WitnessError`.
    const isRefused = ({ kind }) => start.isWitness && (kind === "propose" || kind === "read");
    return [...super.actions().filter((action) => !isRefused(action)), ...actions];
  }

  observe() {
    super.observe();
    const { s } = this.core;
    demand(
      this.isOld || s.folder.mark === this.mark + Number(this.hasDroppedLog),
      "a folder does not have a mark of its own",
    );
    this.noteAdoption();
    const { members } = s;
    const hasReturned =
      this.kind !== "first" && members.index <= s.commit && members.markOf(this.id) === this.mark;
    const which = { empty: "emptied", copy: "restored", adopted: "adopted" }[this.kind];
    this.reach(`${which} node returns as a ${this.start.isWitness ? "witness" : "voter"}`, hasReturned);
    this.reach(`${which} node leads`, hasReturned && s.role === "leader");
    this.reach("record begins the group", s.role === "leader" && s.charter?.isPromised === false);
    this.reach(
      "leader lists an original",
      this.isOriginal && members.markOf(this.id) === this.mark && s.commit > 0,
    );
  }

  /** An adoption's configuration is the only entry that a member appends without being the leader. */
  noteAdoption() {
    const { charter: held, log, members } = this.core.s;
    const { adoption, groupId: history } = held?.charter ?? {};
    if (adoption?.by !== this.id || log.last.term !== adoption.term || members.index !== log.lastIndex)
      return;
    if (members.markOf(this.id) !== this.mark || this.began.some((one) => one.history === history)) return;
    demand(this.entry(log.lastIndex).kind === EntryKind.CONFIGURATION, "an adoption lists no folders");
    const names = this.log();
    const { voters, outgoing } = members.configuration;
    const [entry, inherited] = [names.at(-1), endOf(names.slice(0, -1))];
    const isAdopted = this.kind === "adopted";
    const all = [...voters, ...outgoing.filter(({ id }) => !members.voters.includes(id))];
    this.began = [
      ...this.began,
      { history, parent: adoption.parent, voters: all, entry, inherited, isAdopted },
    ];
  }

  view() {
    const { kind, around, adoptedEnd, stop, isOld, start } = this;
    const { members, isUnconfirmed, obstacle } = this.core.inspection;
    return {
      ...super.view(),
      ...{ kind, around, adoptedEnd, stop, isOld, start, isUnconfirmed, obstacle },
      voters: members.voters.join(""),
      isNameless: this.core.s.hasNamelessLog,
      awaitsAdoption: kind === "adopted" && this.core.s.folder.isAdopted,
    };
  }
}
