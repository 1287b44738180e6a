import { OptionError } from "../../errors.ts";

/**
 * An incarnation number orders what a member says about itself. The upper 21 bits are the member's epoch, which counts its
 * restarts. The lower 32 bits count its changes in that epoch, starting at the current time. So a member that restarts, or
 * joins again after leaving, overrides all earlier claims about it, even that it is dead, without storing anything.
 */
const incarnationsPerEpoch = 2 ** 32;
const epochsMax = 2 ** 21;

/** The first incarnation of an epoch that starts at `now`, in ms. Throws `OptionError` for an epoch that is out of range. */
export function firstIncarnation(epoch: number, now = 0): number {
  if (!Number.isInteger(epoch) || epoch < 0 || epoch >= epochsMax)
    throw new OptionError(`an epoch must be an integer from 0 to ${epochsMax - 1}, not ${epoch}`);
  return epoch * incarnationsPerEpoch + Math.max(0, Math.min(Math.floor(now), incarnationsPerEpoch / 2));
}

/** The incarnation with which a member refutes a claim about itself: higher than both the claim and its own. */
export function refutation(own: number, claimed: number): number {
  return Math.min(Math.max(own, claimed) + 1, Number.MAX_SAFE_INTEGER);
}

/** Incarnations in the lower half are believed from any sender, because enough higher numbers remain to refute them. */
const plausible = (epochsMax / 2) * incarnationsPerEpoch;
/** In the upper half, a claim by another member may exceed the last incarnation sent by the member itself by this much. */
const reach = 2 ** 20;

/**
 * Whether a claim about a member may be believed. `selfReported` is the highest incarnation that the member itself has sent. If
 * every claim were believed, one forged claim with the highest possible number could never be refuted and would keep its victim
 * dead for ever. With this rule, a forged claim can push a member to the start of the upper half at once. After that, each
 * forged claim can only add a small step, and only once the member has refuted the previous claim. A node that does not believe
 * a claim asks the member itself, whose own number is accepted without limit.
 */
export function isBelievable(claimed: number, selfReported: number): boolean {
  return claimed <= plausible || claimed <= selfReported + reach;
}
