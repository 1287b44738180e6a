// Bugs that the tests must find, each by changing one place: `npm run simulate -- stack --planted`.
export const planted = [
  {
    name: "move-without-confirmed-roster",
    what: "moves a replica by a roster that no majority has confirmed",
    file: "src/shards/rebalancer.ts",
    find: "await roster.confirm({ signal }).catch(() => undefined)",
    replace: "new Set(roster.peers())",
    test: "../../../tools/plugin/test/shard-moves.test.ts",
  },
  {
    name: "removal-without-drain",
    what: "ends a removal while a shard lists the node",
    file: "src/membership.ts",
    find: "await set.drain(id, wait);",
    replace: ";",
    test: "../../../tools/plugin/test/shard-moves.test.ts",
  },
];
