// The refusals between ends that have different versions of the protocol.
import { OptionError } from "@coterie/options";
import { UnsupportedError } from "./errors.ts";

const seeUpgrades = `See "From 1.x" in the manual's page on upgrades.`;

/** A client of 1.x gives up at once after an `OptionError`, and shows its message. It would repeat after other errors. */
export const refusalOf1xClient = (node: string): Error =>
  new UnsupportedError(
    `Node ${node} runs Coterie 2, and refuses this client, which runs Coterie 1.x. Upgrade the client's Coterie packages. ${seeUpgrades}`,
  );

export const warningOf1xClient = (node: string, peer: string): string =>
  `Node ${node} has refused a client of Coterie 1.x (${peer}). Upgrade the client's Coterie packages. ${seeUpgrades}`;

/** A node of 1.x answers a greeting of any other version with these words. Returns all other errors as they are. */
export function explainRefusal(error: Error): Error {
  const node = /^Node (.+) runs an earlier release than this client\./.exec(error.message)?.[1];
  if (node === undefined || !(error instanceof OptionError)) return error;
  const message = `Node ${node} runs Coterie 1.x, which this client of Coterie 2 cannot use. Stop all nodes, and upgrade them. ${seeUpgrades}`;
  return Object.assign(new UnsupportedError(message), { nodeRelease: "1.x" });
}

/** Whether a client has failed because its node runs Coterie 1.x. */
export const isRefusalOf1x = (error: unknown): error is UnsupportedError =>
  error instanceof UnsupportedError && "nodeRelease" in error;
