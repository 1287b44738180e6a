import { checkRights } from "../../counters/bounded-counter.ts";
import { integer } from "../../kernel/codec.ts";
import type { Target } from "../contents/writing.ts";
import { checkedValue } from "../fingerprint.ts";
import type { BoundedCounterView } from "../leaves/bounded.ts";
import { viewOf } from "../views/views.ts";
import type { Write } from "./assignment.ts";

export function planBoundedCounter({ writing, entry, value }: Target): Write<BoundedCounterView> {
  const before = writing.contents.value(entry) as number;
  if (value === before) return undefined;
  const by = (checkedValue(integer, value) as number) - before;
  if (by > 0) return (counter) => counter.increment(by);
  checkRights(writing.replica, -by, (viewOf(writing, entry) as BoundedCounterView).rights);
  return (counter) => counter.decrement(-by);
}
