import { errorText, type Host, StoppedError } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Consensus } from "./consensus.ts";

/**
 * After `recoverQuorum`, the survivor is the only member. This function adds the other `voters` as learners, so that they can
 * start with empty folders and catch up. It does nothing in a group with several voters, and reports failures as warnings.
 */
export async function readmitVoters(host: Host, log: object, voters: () => readonly NodeId[]): Promise<void> {
  if (!("changeMembers" in log)) return;
  const member = log as Consensus<never, unknown, never, unknown>;
  const isAlone = (): boolean => member.status().voters.join() === host.id;
  if (!isAlone()) return;
  try {
    // `voters` may depend on the state, and replaying a long log takes time.
    await member.barrier({ timeoutMs: Number.POSITIVE_INFINITY });
    const { learners, membersIndex: expect } = member.status();
    const missing = voters().filter((id) => id !== host.id && !learners.includes(id));
    if (missing.length === 0 || !isAlone()) return;
    await member.changeMembers({ voters: [host.id], learners: [...learners, ...missing], expect });
    host.warn(
      `${host.id} is the only voter. Start ${missing.join(", ")} with empty folders, one at a time. Keep their old folders, which may have writes that ${host.id} lacks.`,
    );
  } catch (error) {
    if (!(error instanceof StoppedError))
      host.warn(`The other voters could not be added. Restart ${host.id} to try again. ${errorText(error)}`);
  }
}
