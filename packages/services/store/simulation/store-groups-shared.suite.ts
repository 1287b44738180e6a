import { suite as groups } from "./store-groups.suite.ts";

/** The same promises, while the groups share a journal and busy shards move to one leader. */
export const suite: typeof groups = {
  ...groups,
  name: "store-groups-shared",
  settings: { ...groups.settings, sharesJournal: [1] },
};
