// What the owner of a state machine knows from elsewhere about the versions that the group's members have.
import type { NodeId, Wait } from "@coterie/ports";

type Presumption = number | ((member: NodeId) => number);
type VersionCheck = (version: number, wait: Wait) => Promise<void> | undefined;

interface KnownVersions {
  readonly presumptions: Presumption[];
  check?: VersionCheck;
}

const byMachine: WeakMap<object, KnownVersions> = new WeakMap();

function knownOf(stateMachine: object): KnownVersions {
  const known = byMachine.get(stateMachine) ?? { presumptions: [] };
  byMachine.set(stateMachine, known);
  return known;
}

/**
 * Says which version of this state machine the members have at least. Pass the object that you open the log with. Of several
 * calls, the highest version counts.
 *
 * A number is a floor that every member has, so commands up to it wait for no member. A function's result counts for a member
 * that has never reported a version and does not answer. It returns 0 while nothing is known.
 */
export function presumeVersion(stateMachine: object, version: Presumption): void {
  knownOf(stateMachine).presumptions.push(version);
}

/**
 * Holds back versions of this state machine above its floor, although all members may have them. If `check` rejects, a command
 * whose version is new to the log fails without an effect.
 */
export function limitVersion(stateMachine: object, check: VersionCheck): void {
  knownOf(stateMachine).check = check;
}

/** What is known about a state machine also holds for its new wrapper. */
export function shareKnownVersions(stateMachine: object, wrapper: object): void {
  byMachine.set(wrapper, knownOf(stateMachine));
}

/** Whether the state machine's owner keeps track of its versions, so that no member can meet a command that it does not know. */
export const hasKnownVersions = (stateMachine: object): boolean =>
  knownOf(stateMachine).presumptions.length > 0;

export const floorOf = (stateMachine: object): number =>
  Math.max(0, ...knownOf(stateMachine).presumptions.filter((one) => typeof one === "number"));

export const presumedVersionOf = (stateMachine: object, member: NodeId): number =>
  Math.max(
    0,
    ...knownOf(stateMachine).presumptions.map((one) => (typeof one === "number" ? one : one(member))),
  );

export const versionCheckOf = (stateMachine: object): VersionCheck | undefined => knownOf(stateMachine).check;
