import { groupModel } from "./group-model.ts";
import { HeirModel, type HeirPlanted, type HeirScene, usualHeirScene } from "./heir-model.ts";
import { RecordModel, type RecordPlanted, type RecordScene, usualRecordScene } from "./record-model.ts";
import { type Planted, type Scene, usualScene } from "./scene.ts";
import type { Model } from "./search.ts";

export interface Search {
  readonly name: string;
  /** A planted fault must break a promise. All other searches must hold. */
  readonly isPlanted: boolean;
  model(): Model;
}

function group(name: string, scene: Partial<Scene>): Search {
  return { name, isPlanted: false, model: () => groupModel({ ...usualScene, ...scene }) };
}

function record(name: string, scene: Partial<RecordScene>): Search {
  return { name, isPlanted: false, model: () => new RecordModel({ ...usualRecordScene, ...scene }) };
}

function heirs(name: string, scene: Partial<HeirScene>): Search {
  return { name, isPlanted: false, model: () => new HeirModel({ ...usualHeirScene, ...scene }) };
}

const progress = true;
const restores = true;
const paxos = true;
const witness = true;
const wayOut = true;
const running = { start: "running" } as const;
const adopted = { ...running, adoptions: 1, terms: 1, rounds: 1 };
const recovered = { ...running, voters: 1, recoveries: 1, faults: 1, rounds: 1 };
const growing = { voters: 1, changes: 1 };
const destroyed = { ...running, destroys: 3, terms: 1, rounds: 1 };
const destroyedOnce = { ...destroyed, destroys: 1, changes: 2 };
const pair = { ...running, nodes: 2, voters: 2, faults: 1, restores, writes: 1, rounds: 0 };
const changingPair = { ...pair, nodes: 3, changes: 1, writes: 0 };
const removedPeer = { voters: 1, changes: 3, faults: 2, hasRemovedPeer: true };
const addedAgain = { start: "added again", nodes: 4, voters: 4, terms: 1, progress } as const;

const holding: readonly Search[] = [
  group("founding, a folder is emptied", { faults: 1, rounds: 1, progress }),
  group("founding, all call the roll", { faults: 1, terms: 1, rounds: 3, progress, wayOut }),
  group("founding, two faults", { faults: 2, restores, terms: 1, progress }),
  group("founding, three folders are emptied", { faults: 3, terms: 1, rounds: 1 }),
  group("founding, a delayed message", { faults: 1, delays: 1, terms: 1, rounds: 1 }),
  group("founding, Paxos", { faults: 1, rounds: 1, paxos }),
  group("founding, a witness", { faults: 1, rounds: 1, witness, progress }),
  group("founding, three of four hosts", { nodes: 4, faults: 1, terms: 1, rounds: 1, progress }),
  group("founding, a sole voter grows", { ...growing, faults: 2, restores, terms: 1, progress }),
  group("founding by a majority", { start: "majority", progress }),
  group("founding by a majority, Paxos", { start: "majority", paxos, progress }),
  group("founding by a majority, a fault", { start: "majority", faults: 1 }),
  group("recorded, a fault", { start: "record", faults: 1, restores, rounds: 1, progress }),
  group("recorded, a delayed message", { start: "record", faults: 1, delays: 1, terms: 1, rounds: 1 }),
  group("recorded, crashes", { start: "crashed", rounds: 1, progress }),
  group("recorded, the records differ", { start: "records", rounds: 1, progress }),
  group("recorded, the records differ, Paxos", { start: "records", rounds: 1, paxos, progress }),
  group("recorded, the records differ, a fault", { start: "records", faults: 1, terms: 1, wayOut }),
  group("running, two faults", { ...running, faults: 2, restores, progress }),
  group("running, a delayed message", { ...running, faults: 1, delays: 1, progress }),
  group("running, Paxos", { ...running, faults: 2, restores, paxos }),
  group("running, a witness", { ...running, faults: 1, restores, witness, progress }),
  group("running, a witness, Paxos", { ...running, faults: 1, restores, witness, paxos, progress }),
  group("running, one voter commits", { ...running, faults: 2, restores, commitQuorum: 1 }),
  group("running, all voters commit", { ...running, faults: 2, restores, commitQuorum: 3 }),
  group("running, four voters", {
    ...running,
    nodes: 4,
    voters: 4,
    faults: 1,
    terms: 1,
    rounds: 1,
    progress,
  }),
  group("changes, a fault", { ...running, changes: 1, faults: 1, progress }),
  group("changes, a learner", { ...running, nodes: 4, changes: 1, faults: 1, terms: 1, progress }),
  group("changes, Paxos", { ...running, changes: 2, paxos, progress }),
  group("upgrade", { start: "upgraded", progress }),
  group("upgrade, Paxos", { start: "upgraded", paxos, progress }),
  group("upgrade, a fault", { start: "upgraded", faults: 1, restores }),
  group("upgrade, a change", { start: "upgraded", changes: 1, terms: 1, progress }),
  group("upgrade, voters were added again", addedAgain),
  group("upgrade, voters were added again, Paxos", { ...addedAgain, paxos }),
  group("adoption, a fault", { ...adopted, faults: 1, restores, writes: 1, progress }),
  group("adoption, two faults", { ...adopted, faults: 2, restores }),
  group("adoption, again", { ...adopted, rounds: 2, wayOut }),
  group("adoption, a witness", { ...adopted, faults: 1, restores, witness, progress }),
  group("adoption, a change and a fault", { ...adopted, changes: 1, faults: 1, restores, progress }),
  group("adoption, a learner", { ...adopted, nodes: 4, changes: 1, progress }),
  group("adoption, a pair", { nodes: 2, voters: 2, adoptions: 1, terms: 1, faults: 3, restores, progress }),
  group("recovery", { ...running, recoveries: 1, faults: 1, restores, terms: 1, progress }),
  group("recovery with new voters", recovered),
  group("destroyed on all hosts", { ...destroyed, progress }),
  group("destroyed, a delayed message", { ...destroyed, nodes: 2, voters: 2, delays: 1 }),
  group("destroyed, a learner", { ...destroyed, voters: 2, progress }),
  group("destroyed, and added again", { ...destroyedOnce, progress }),
  group("a pair, one copy", { ...pair, progress }),
  group("a pair, one copy, Paxos", { ...pair, paxos, progress }),
  group("a pair, two faults", { ...pair, faults: 2 }),
  group("a pair, a change", changingPair),
  group("a pair, that had three voters", { ...changingPair, voters: 3, terms: 1 }),
  heirs("heirs, all machines are replaced", { isOrderly: true, faults: 6 }),
  heirs("heirs, the members change", { isOrderly: true, voters: 2, changes: 2 }),
  heirs("heirs, a removed peer", removedPeer),
  heirs("heirs, a removed peer and two founders", { ...removedPeer, voters: 2 }),
  record("records", {}),
  record("records, after an upgrade", { upgraded: true }),
  record("records, one of three hosts votes", { voters: 1 }),
];

/** For each planted fault, a scene in which it breaks a promise. */
const plantedScenes: Record<Planted, Partial<Scene>> = {
  "any mark counts": { ...running, faults: 1 },
  "any folder counts for an unmarked voter": { start: "upgraded", terms: 1 },
  "a leaving voter never campaigns": { nodes: 2, voters: 1, changes: 2, progress },
  "a candidate leads after it has borrowed other members": { ...running, nodes: 4, changes: 2, paxos },
  "a change does not wait for a quorum": { ...growing, progress },
  "no change is joint": { ...running, changes: 1 },
  "an empty folder keeps the mark": { ...running, faults: 1 },
  "a copy keeps its mark": { ...running, faults: 1, restores },
  "a copy stays original": { start: "upgraded", terms: 1, faults: 1, restores },
  "one entry replaces a mark": { ...running, faults: 1 },
  "a majority founds": { faults: 1, rounds: 1 },
  "a charter is open at once": { faults: 2, terms: 1 },
  "peers are not asked": { ...growing, faults: 1 },
  "peers are asked once": { ...growing, faults: 2 },
  "a new mark keeps the promise": { faults: 1, terms: 1, wayOut },
  "an id binds before a commit": { start: "records", progress },
  "no vote counts across charters": { start: "records", rounds: 1, progress },
  "an emptied folder does not need all founders": { start: "majority", faults: 1 },
  "any adopted log wins": adopted,
  "an adoption needs equal ids": { ...adopted, wayOut },
  "an adoption skips no terms": { ...adopted, terms: 2, faults: 1, restores, witness },
  "any folder campaigns after a recovery": recovered,
  "a renewal leaves any folder listed": recovered,
  "a destroyed history is taken again": destroyed,
  "a destroyed history is never taken again": { ...destroyedOnce, progress },
  "a destroyed charter is promised again": { ...destroyed, progress },
  "a destroyed learner is filled again": { ...destroyed, voters: 2 },
  "any later configuration ends a destroy": destroyedOnce,
  "destroy forgets a promised charter": destroyed,
  "a copy stands in among three": { ...running, faults: 1, restores },
  "a copy stands in without the peers": changingPair,
  "two copies stand in": { ...pair, faults: 2 },
  "a copy never campaigns": { ...pair, progress },
};

const plantedRecordScenes: Record<RecordPlanted, Partial<RecordScene>> = {
  "destroy forgets the name": { faults: 1 },
  "a record excludes no names": { faults: 1, upgraded: true },
  "a record has one round": { faults: 1 },
  "a later folder answers the second round": { voters: 1 },
  "a record asks only the voters": { voters: 1 },
  "the name is stored after the first entry": { voters: 1 },
};

const plantedHeirScenes: Record<HeirPlanted, Partial<HeirScene>> = {
  "a new folder inherits nothing": { isOrderly: true },
  "an heir passes nothing on": { isOrderly: true, faults: 5 },
  "a former member passes the name on": { isOrderly: true, changes: 1 },
  "a record excludes no names from a skip": removedPeer,
  "only a member is held up by its inheritance": { isOrderly: true, voters: 2, changes: 2 },
  "every removed peer is skipped": removedPeer,
  "a second folder takes over what a host has heard": removedPeer,
  "any host's record lets a founder skip": removedPeer,
  "one answer tells all about a peer": removedPeer,
};

const planted = [
  ...Object.entries(plantedHeirScenes).map(([name, scene]) =>
    heirs(name, { ...scene, planted: [name as HeirPlanted] }),
  ),
  ...Object.entries(plantedScenes).map(([name, scene]) =>
    group(name, { ...scene, planted: [name as Planted] }),
  ),
  ...Object.entries(plantedRecordScenes).map(([name, scene]) =>
    record(name, { ...scene, planted: [name as RecordPlanted] }),
  ),
].map((one) => ({ ...one, name: `planted: ${one.name}`, isPlanted: true }));

export const searches: readonly Search[] = [...planted, ...holding];
