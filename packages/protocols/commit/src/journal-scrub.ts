import { errorText, type Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { isDamage, type RecordJournal } from "@coterie/storage";

/**
 * Verifies a journal in the background, and replaces a damaged one with `records`, the whole state from memory. No other node has
 * this data, so a journal that is already damaged does not open. Returns a function that ends the checks.
 */
export function scrubJournal<Record>(
  host: Host,
  stored: RecordJournal<Record>,
  records: () => Iterable<Record>,
): Cancel | undefined {
  const { id, health } = host;
  return health?.scrub(async function* () {
    try {
      yield* stored.journal.verify!();
    } catch (error) {
      if (!isDamage(error)) throw error;
      health.damaged(`Node ${id} has found damaged data, and writes it again: ${errorText(error)}`);
      await stored.journal.roll!();
      await stored.journal.trim(await stored.append([...records()]));
      health.repaired(`Node ${id} has replaced the damaged part of its journal.`);
    }
  });
}
