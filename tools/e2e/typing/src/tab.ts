import { setTimeout as sleep } from "node:timers/promises";
import type { Page } from "playwright-core";
import type { Observer } from "./page/observer.ts";

type Method = Exclude<keyof Observer, "refused">;

/** Calls a method of a page's observer. */
export function call<Name extends Method>(
  page: Page,
  name: Name,
  ...args: Parameters<Observer[Name]>
): Promise<ReturnType<Observer[Name]>> {
  return page.evaluate(async ([name, args]) => Reflect.apply((await opened)[name], await opened, args), [
    name as Method,
    args as unknown[],
  ] as const);
}

/** Tells a page that the network is back, so that it connects without waiting for its next attempt. */
export async function notifyOnline(page: Page): Promise<void> {
  await page.evaluate(() => dispatchEvent(new Event("online")));
}

/** Resolves with whether a condition has become true in time. */
export async function eventually(is: () => Promise<boolean>, timeoutMs = 40_000): Promise<boolean> {
  const endMs = performance.now() + timeoutMs;
  for (let pauseMs = 10; !(await is()); pauseMs = Math.min(2 * pauseMs, 500)) {
    if (performance.now() > endMs) return false;
    await sleep(pauseMs);
  }
  return true;
}
