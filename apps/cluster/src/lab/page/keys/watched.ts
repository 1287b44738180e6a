import type { KeyView } from "../../view/view.ts";
import { ask } from "../actions.ts";

const watchedMax = 8;

/** A watched key. `entry` is null if the key does not exist, and undefined while no node answers. */
export interface Watched {
  readonly key: string;
  readonly entry: KeyView | null | undefined;
}

const storageName = "coterie-watched";

/** The keys that this tab has watched before it was reloaded. */
function remembered(): readonly string[] {
  try {
    return JSON.parse(sessionStorage.getItem(storageName) ?? "[]") as string[];
  } catch {
    return [];
  }
}

function remember(): void {
  try {
    sessionStorage.setItem(storageName, JSON.stringify([...watched.keys()]));
  } catch {
    // The browser forbids storage, so the keys are watched until the page is reloaded.
  }
}

const watched = new Map<string, Watched["entry"]>(remembered().map((key) => [key, undefined]));
let isLooking = false;

export function watch(key: string): void {
  if (!watched.has(key) && watched.size >= watchedMax)
    throw new Error(`${watchedMax} keys are watched already: stop watching one first.`);
  watched.set(key, watched.get(key));
  remember();
}

export function leave(key: string): void {
  watched.delete(key);
  remember();
}

export function allWatched(): Watched[] {
  return Array.from(watched, ([key, entry]) => ({ key, entry }));
}

/** Reads all watched keys again. Uses stale reads, which work without a leader. */
export async function lookAgain(): Promise<void> {
  if (isLooking) return;
  isLooking = true;
  await Promise.all(
    Array.from(watched.keys(), async (key) => {
      const seen = await ask(`entry?consistency=stale&key=${encodeURIComponent(key)}`)
        .then((answer) => answer.json() as Promise<{ entry: KeyView | null }>)
        .catch(() => undefined);
      if (watched.has(key)) watched.set(key, seen?.entry);
    }),
  );
  isLooking = false;
}
