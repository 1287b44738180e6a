import { committedLogOf } from "@coterie/replication/internal";
import { isAboutTokens, type RecordCommand, type RecordLog } from "../core/record.ts";
import { changeTokens, noTokens, type TokenTable } from "../core/token-table.ts";

/** The tokens on this node's disk. After a restart, the node applies its log only once it has heard a leader. */
export async function storedTokens(record: RecordLog): Promise<TokenTable | undefined> {
  const { appliedIndex } = record.status();
  let { tokens } = await record.read(null, { consistency: "stale" });
  for await (const command of committedLogOf(record).storedAfter(
    appliedIndex,
  ) as AsyncIterable<RecordCommand>) {
    const changed = isAboutTokens(command) && changeTokens(tokens ?? noTokens, command);
    if (typeof changed === "object") tokens = changed;
  }
  return tokens;
}
