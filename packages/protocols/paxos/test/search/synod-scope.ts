import { demand } from "@coterie/test-support/search/search";
import { fixedRandom, SearchedNode } from "@coterie/test-support/search/searched-node";
import { isBefore, noBallot } from "../../src/core/ballot.ts";
import { quorumsOf } from "../../src/core/quorums.ts";
import { firstSeat, seatOfCopy } from "../../src/core/synod/seat.ts";
import { SynodCore } from "../../src/core/synod/synod-core.ts";
import { SynodMessage, SynodRecord } from "../../src/gen/synod.ts";
import { firstMarkOf, founded } from "../support/seats.ts";

const text = (bytes) => bytes && String.fromCharCode(...bytes);
/** The names of ballots have the order of the ballots. */
const nameOf = ({ number, node, life }) =>
  `${String(number).padStart(3, "0")}${node}${String(life).padStart(3, "0")}`;

/**
 * A node of `createSynod`. It proposes its own id, followed by the number of its start. It begins as a founder, or with the option
 * `offered` as an empty folder with the charter that its host's record gives. Its peers never object.
 */
class SynodNode extends SearchedNode {
  file = undefined;
  /** How often the folder was emptied, copied or adopted. */
  changes = 0;
  /** History: the proposed values, the values that callers got, and each proposal that was ever stored as accepted. */
  proposed = [];
  learned = [];
  accepted = [];
  /** The ballots that earlier processes of this node have used, and those of this process. */
  earlierBallots = [];
  ballots = [];

  constructor(id, options) {
    super(id);
    this.options = options;
    this.file = this.#firstFile();
  }

  #firstFile() {
    const { id, options } = this;
    const seat = options.offered && firstSeat(firstMarkOf(id), options.offered[id] ?? "", { restoredAt: 0 });
    return SynodRecord.encode({ ...founded(id, options.acceptors), ...(seat && { seat }) }).finish();
  }

  open() {
    const { id, starts, options } = this;
    const record = SynodRecord.decode(this.file);
    this.reach("restart after accepting", record.accepted !== undefined);
    const { acceptors, learners = acceptors } = options;
    const parts = { id, life: starts, lives: starts, acceptors, learners, retryMs: 100 };
    const quorums = quorumsOf(acceptors.length, options.quorums);
    const core = new SynodCore(
      { ...parts, quorums, distinguished: options.distinguished },
      fixedRandom,
      record,
    );
    core.start(this.now);
    return core;
  }

  wipe() {
    const seat = firstSeat(firstMarkOf(this.id) + ++this.changes, "", { restoredAt: 0 });
    this.file = SynodRecord.encode({ lives: 0, seat }).finish();
    this.restart();
  }

  /** Restores a backup from the first start. */
  restore() {
    this.#copy(this.#firstFile(), false);
  }

  adopt() {
    this.#copy(this.file, true);
  }

  #copy(file, isAdopted) {
    const record = SynodRecord.decode(file);
    const folder = { restoredAt: ++this.changes, isAdopted };
    const seat = seatOfCopy(record.seat, firstMarkOf(this.id) + this.changes, folder, false);
    this.file = SynodRecord.encode({ ...record, seat }).finish();
    this.restart();
  }

  restart() {
    this.reach("crash loses a write", this.pending.length > 0);
    this.earlierBallots = [...this.earlierBallots, ...this.ballots.splice(0)];
    super.restart();
  }

  sending({ body: { $case, value } }) {
    const { promised = noBallot, accepted } = SynodRecord.decode(this.file);
    // A refusal promises nothing. A proposer does not store its ballots, because `life` makes them unique.
    if ($case === "prepare") {
      demand(!this.earlierBallots.includes(nameOf(value)), "a ballot is used twice");
      this.ballots = added(this.ballots, nameOf(value));
    } else if ($case === "promise" || $case === "accepted") {
      const stored = $case === "promise" ? promised : (accepted?.ballot ?? noBallot);
      demand(!isBefore(stored, value.ballot), `${$case} names a ballot that its sender has not stored`);
    }
  }

  store(records) {
    const { accepted } = records.at(-1);
    this.file = SynodRecord.encode(records.at(-1)).finish();
    if (accepted === undefined) return;
    this.accepted = added(this.accepted, `${nameOf(accepted.ballot)}=${text(accepted.value)}`);
  }

  perform({ type, value, marks }) {
    if (type === "ask-peers") this.core.found(marks, this.now);
    else this.learned = added(this.learned, text(value));
  }

  observe() {
    // Callers can read `chosen` before it is durable.
    if (this.core.chosen) this.perform({ value: this.core.chosen });
  }

  actions() {
    const own = this.core.chosen === undefined ? ["propose", "learn"] : [];
    own.push("wipe", "restore", "adopt");
    return [...super.actions(), ...own.map((name) => ({ name, kind: name }))];
  }

  propose() {
    const value = `${this.id}${this.starts}`;
    this.proposed = added(this.proposed, value);
    this.core.propose(new TextEncoder().encode(value), this.now);
  }

  learn() {
    this.core.learn(this.now);
  }

  view() {
    const { id, proposed, learned, accepted } = this;
    const { charter } = this.core.seat;
    return { id, proposed, learned, accepted, charter, isReplaced: this.changes > 0 };
  }
}

const added = (list, item) => (list.includes(item) ? list : [...list, item]);

/** The safety requirements of "Paxos Made Simple", section 2.1. A value is chosen once a quorum has stored it in one ballot. */
function check(views, { reach }, quorum) {
  const accepted = views.flatMap((view) => view.accepted);
  const proposals = [...new Set(accepted)].map((name) => {
    const [ballot, value] = name.split("=");
    return { ballot, value, isChosen: accepted.filter((one) => one === name).length >= quorum };
  });
  const chosen = proposals.filter(({ isChosen }) => isChosen);
  for (const { ballot, value } of proposals) {
    demand(
      views.some(({ proposed }) => proposed.includes(value)),
      "validity: an accepted value was never proposed",
    );
    for (const other of proposals.filter((one) => one.value !== value)) {
      demand(other.ballot !== ballot, "one ballot has two values");
      demand(!other.isChosen || other.ballot > ballot, "agreement (P2a): another value follows a chosen one");
    }
    reach("ballot adopts another node's value", value[0] !== ballot[3]);
    reach("accepted value loses", chosen.length > 0 && chosen[0].value !== value);
  }
  for (const { learned } of views)
    for (const value of learned)
      demand(value === chosen[0]?.value, "a node learns a value that is not chosen");
  const charters = new Set(views.map(({ charter }) => charter).filter((charter) => charter !== ""));
  reach("two charters", charters.size > 1);
  reach(
    "replaced folder learns",
    views.some(({ isReplaced, learned }) => isReplaced && learned.length > 0),
  );
  reach("value is chosen", chosen.length > 0);
  reach("value is chosen in two ballots", chosen.length > 1);
  reach(
    "all nodes learn",
    views.every(({ learned }) => learned.length > 0),
  );
}

export function synodScope({ options: given, ...scope }) {
  const options = { acceptors: ["a", "b", "c"], ...given };
  const { accept } = quorumsOf(options.acceptors.length, options.quorums);
  return {
    nodes: "abc",
    create: (id) => new SynodNode(id, options),
    codec: SynodMessage,
    check: (views, state) => check(views, state, accept),
    ...scope,
  };
}

export const synodWalks = {
  name: "synod-walks",
  draw(draws) {
    const nodes = draws.pick(["abc", "abc", "abcd", "abcde"]);
    const acceptors = [...draws.nodes(nodes, 2)];
    const options = {
      acceptors,
      ...draws.some({ learners: [...draws.nodes(nodes, 0)], distinguished: draws.pick(nodes) }),
      ...draws.some({ quorums: { accept: 1 + acceptors.indexOf(draws.pick(acceptors)) } }),
    };
    // Once it is founded, an agreement may lose any folders. Before, one of a quorum must be left to say that it has begun.
    const { offered } = draws.some({ offered: {} });
    const losses = draws.pick(
      offered
        ? [{}, { wipe: 1 }, { restore: 1 }]
        : [{}, { wipe: 1, restore: 2 }, { wipe: acceptors.length - 1 }, { adopt: 8 }],
    );
    Object.assign(options, { offered });
    const budgets = {
      propose: 10,
      timeout: 20,
      ...losses,
      ...draws.some({ crash: 8, stall: 100, learn: 4 }),
    };
    const name = JSON.stringify({ nodes, ...options, budgets: Object.keys(budgets).join() });
    const proposers = draws.nodes(nodes, 1);
    const prepare = (scene) => [...proposers].map((id) => scene.act(id, "propose"));
    return synodScope({ name, nodes, options, budgets, prepare });
  },
  stepsMax: 240,
  situations: [
    ...["ballot adopts another node's value", "accepted value loses", "value is chosen in two ballots"],
    ...["crash loses a write", "restart after accepting", "all nodes learn"],
    ...["two charters", "replaced folder learns"],
  ],
};
