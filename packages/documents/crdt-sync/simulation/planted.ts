import type { PlantedBug } from "@coterie/simulation";

function bug(name: string, what: string, file: string, find: string, replace: string): PlantedBug {
  const url = new URL(`../src/server/documents/${file}.ts`, import.meta.url);
  return { name, what, file: url, find, replace, withinSeeds: 40, suite: "crdt-open" };
}

/** Bugs that the suites must find, each within a number of seeds. */
export const planted: readonly PlantedBug[] = [
  bug(
    "id-from-epoch",
    "builds replica ids from the epoch alone",
    "loader",
    'random.fork("crdt-sync/replicas").uint32().toString(36)',
    "0",
  ),
  bug(
    "acknowledged-early",
    "resolves a change before it is on disk",
    "handles",
    "await shared.whenStored();",
    "",
  ),
  bug(
    "deaf-after-reopening",
    "no longer follows a document that a full disk has closed",
    "handles",
    "shared.addObserver(this);",
    "if (!before) shared.addObserver(this);",
  ),
  bug(
    "peers-not-stored",
    "keeps the changes of peers only in memory",
    "shared-document",
    "storing: this.#store(news)",
    "storing: from && this.#store(news)",
  ),
];
