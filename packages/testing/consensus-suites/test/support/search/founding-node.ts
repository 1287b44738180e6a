// The steps of a founding or an adoption. A skipped step needs several lost folders at the right moments to show in a log.

import { Standing } from "@coterie/replication/test/internals";
import { demand } from "@coterie/test-support/search/search";
import { CheckedNode } from "./checked-node.ts";

const idsOf = ({ configuration: { voters, outgoing } }) => [...voters, ...outgoing].map(({ id }) => id);
const marksOf = ({ voters }) => voters.map(({ mark }) => mark).join();

/** A member of the walks that checks what it knows when it drafts, promises or opens a charter. */
export class FoundingNode extends CheckedNode {
  /** The roll calls that this process has received, and how many of them came before its latest question to the peers. */
  calls = [];
  askedAfter = 0;
  /** The same number for the latest question to which all peers have agreed. */
  agreedAfter = undefined;
  /** The charter at the last check, and whether the current step has brought a leader's message. */
  held = undefined;
  isLed = false;
  /** The ids of the charters that this process has given up. */
  givenUp = [];
  /** Checked at the next message, because a walk cannot report an error of its first state. */
  hasBegunOpen = false;

  restart() {
    super.restart();
    Object.assign(this, { calls: [], givenUp: [], agreedAfter: undefined, held: this.core.s.charter });
    const { held } = this;
    this.hasBegunOpen = held?.isOpen === true && this.log().length === 0 && !this.mayBeOpen(held);
  }

  /** Whether a process may begin with this open charter. */
  mayBeOpen({ charter, isPromised }) {
    const { recorded } = this.core.s.options.founding;
    const isRecorded = charter.configuration.voters.every(({ id, mark }) => recorded?.get(id) === mark);
    return this.start.isHasty || (isRecorded && !isPromised) || this.epoch > Math.max(1, this.restoredAt);
  }

  receive(from, message) {
    const { $case, value } = message.body ?? {};
    demand(!this.hasBegunOpen, "a new folder has an open charter");
    if ($case === "rollCall") this.calls.push({ from, ...message, ...value });
    // Only a leader's introduction has a charter.
    const isOffered = message.introduction?.charter !== undefined;
    this.isLed = isOffered || $case === undefined || $case === "heartbeat" || $case === "appendRequest";
    super.receive(from, message);
  }

  step(input) {
    super.step(input);
    this.isLed = false;
  }

  /** One write may store a promise and its end, and a leader may bring that charter again before the answer leaves. */
  checkPromise(charter, stored) {
    if (!this.givenUp.includes(charter.groupId)) super.checkPromise(charter, stored);
  }

  perform(effect) {
    if (effect.type === "ask-peers") this.askedAfter = this.calls.length;
    super.perform(effect);
  }

  peersAgree() {
    this.agreedAfter = this.askedAfter;
    super.peersAgree();
  }

  observe() {
    super.observe();
    const { charter: held, log, role, members } = this.core.s;
    const before = this.held;
    this.held = held;
    if (role === "candidate" && log.lastIndex === 0 && members.markOf(this.id) !== undefined)
      demand(
        held?.isOpen &&
          !held.charter.adoption &&
          marksOf(held.charter.configuration) === marksOf(members.configuration),
        "a founder campaigns under a charter that is not open",
      );
    if (held === before || this.isLed) return;
    const isSame = held?.charter.groupId === before?.charter.groupId;
    if (!isSame && before?.isPromised && log.lastIndex === 0 && role !== "leader")
      demand(
        !before.charter.configuration.voters.some(({ mark }) => mark === this.mark),
        "a folder gives up the charter that lists it",
      );
    if (!isSame && before !== undefined) this.givenUp = [...this.givenUp, before.charter.groupId];
    if (held === undefined) return;
    const isPassedOn = this.calls.some(({ charter }) => charter?.groupId === held.charter.groupId);
    const { charter } = held;
    const isAdopted = this.kind === "adopted" && charter.adoption !== undefined;
    if (!isSame && !isPassedOn) {
      demand(isAdopted || this.agreedAfter !== undefined, "a founder drafts a charter without the peers");
      const answers = this.calls.filter((call) => this.isUnused(call, charter));
      demand(this.areOfAll(answers, charter), "a founder drafts a charter without all voters");
      this.agreedAfter = undefined;
    }
    if (!held.isOpen || (isSame && before.isOpen) || (this.start.isHasty && !charter.adoption)) return;
    demand(isAdopted || this.agreedAfter !== undefined, "a founder opens a charter without the peers");
    const answers = this.calls.slice(0, isAdopted ? undefined : this.agreedAfter);
    const promises = answers.filter((call) => call.charter?.groupId === charter.groupId);
    demand(this.areOfAll(promises, charter), "a founder opens a charter that not all voters have promised");
  }

  isUnused({ standing, mark }, { adoption, configuration: { voters, outgoing } }) {
    const isListed = [...voters, ...outgoing].some((voter) => voter.mark === mark);
    return (
      isListed && (standing === Standing.EMPTY || (adoption !== undefined && standing === Standing.ADOPTED))
    );
  }

  areOfAll(calls, charter) {
    const hasAnswered = (id) => calls.some(({ from, toMark }) => from === id && toMark === this.mark);
    return idsOf(charter).every((id) => id === this.id || hasAnswered(id));
  }

  checkSent(to, message) {
    super.checkSent(to, message);
    const { $case, value } = message.body;
    if ($case !== "rollCall") return;
    demand(value.standing !== Standing.EMPTY || value.lastIndex === 0, "a folder with entries reports none");
    demand(value.standing !== Standing.ADOPTED || this.kind === "adopted", "a folder claims to be adopted");
  }
}
