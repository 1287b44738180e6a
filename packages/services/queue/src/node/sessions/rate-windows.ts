import { type Declared, defaultsOf } from "../../core/settings/settings.ts";
import type { Inspector } from "../inspector.ts";

const rates = [
  ["rateMax", "rateWindowMs"],
  ["keyRateMax", "keyRateWindowMs"],
] as const;

/**
 * The default windows that a definition must name, because the group has paired its rates with another definition's windows.
 * The group's rule can change only with its version. To name them always would suspend a window that `configure` has set.
 */
export async function missingWindows(
  inspector: Inspector,
  queue: string,
  declared: Declared,
): Promise<Declared> {
  const defaults = defaultsOf(queue);
  const implied = rates.filter(([max, window]) => max in declared && !(window in declared));
  if (implied.length === 0) return {};
  const options = await inspector.options(queue, {});
  const mixed = implied.filter(
    ([max, window]) => options[max] === declared[max] && options[window] !== defaults[window],
  );
  if (mixed.length === 0) return {};
  const origins = await inspector.origins(queue, {});
  return Object.fromEntries(
    mixed
      .filter((pair) => pair.every((name) => origins[name] === "definition"))
      .map(([, window]) => [window, defaults[window]]),
  );
}
