import { hiddenContentOf } from "../document/assign/hidden-content.ts";
import { assign } from "../document/assign/plan.ts";
import type { Text } from "../text/text.ts";
import { type Content, stateOf } from "./content.ts";

/** Writes the current content of `source` into an empty text or document, without history. Hidden fields are copied too. */
export function copyContent<C extends Content>(source: C, target: C): void {
  const [from, to] = [stateOf(source)?.contents, stateOf(target)?.writing];
  const value = from ? from.value(from.top) : source.toString();
  if (to === undefined) (target as Text).update(value as string);
  else
    to.transact(() => {
      assign(to, [], value);
      if (from) hiddenContentOf(to, from.top)(to.contents.top);
    });
}
