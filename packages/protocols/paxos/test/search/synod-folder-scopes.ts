// Agreements whose acceptors begin empty, or are emptied, restored or adopted.
import { synodScope } from "./synod-scope.ts";

const results = "chosen|accepted {|refused";

/** a and b accept a's value, of which nobody learns. */
function chooseWithoutC(scene) {
  scene.act("a", "propose");
  scene.settle("ab", /prepare|promise|accept /);
  scene.loseMessages();
}

export const smallFolderScopes = [
  {
    name: "synod-lost-folder",
    prepare: chooseWithoutC,
    budgets: { "wipe b": 1, "restore b": 1, "propose c": 1, "stall b": 1 },
    lost: /chosen|refused|a>b|b>a/,
    situations: ["value is chosen in two ballots"],
  },
  {
    name: "synod-two-lost-folders",
    prepare(scene) {
      chooseWithoutC(scene);
      for (const id of "ab") scene.act(id, "wipe");
    },
    budgets: { "propose a": 1, "restore c": 1 },
    lost: new RegExp(results),
    situations: [],
  },
  {
    name: "synod-founding",
    nodes: "ab",
    options: { acceptors: ["a", "b"], offered: {} },
    budgets: { "propose a": 1, "propose b": 1, "stall a": 1 },
    lost: new RegExp(results),
    situations: ["value is chosen in two ballots"],
  },
  {
    name: "synod-stale-standing",
    options: { offered: { b: "10,20,30" } },
    prepare(scene) {
      // c hears a before a votes.
      scene.settle("ac", /rollCall/);
      scene.settle("ab");
      chooseWithoutC(scene);
      scene.act("b", "wipe");
    },
    budgets: { "propose c": 1 },
    lost: new RegExp(results),
    situations: [],
  },
  {
    name: "synod-two-charters",
    nodes: "abcd",
    options: { offered: { b: "10,20,30" } },
    prepare(scene) {
      // Only b and d learn of b's charter, and b promises d's ballot. Then b's next folder helps to found another charter.
      scene.act("d", "propose");
      scene.settle("ad");
      scene.settle("bd");
      scene.loseMessages(/prepare/);
      for (const id of "ac") scene.act(id, "timeout");
      scene.act("b", "wipe");
      scene.settle("abc");
    },
    budgets: { "propose c": 1 },
    lost: new RegExp(results),
    situations: ["value is chosen"],
  },
  {
    name: "synod-adoption",
    prepare(scene) {
      chooseWithoutC(scene);
      scene.act("b", "wipe");
      for (const id of "ac") scene.act(id, "adopt");
      scene.settle("abc");
    },
    budgets: { "propose b": 1, "propose c": 1 },
    lost: new RegExp(results),
    situations: ["value is chosen in two ballots"],
  },
].map(synodScope);
