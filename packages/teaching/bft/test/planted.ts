// Bugs that the tests must find, each by changing one place: `npm run simulate -- bft --planted`.
export const planted = [
  {
    name: "votes-against-its-lock",
    what: "prevotes any valid proposal, regardless of its lock",
    file: "src/core/rounds/tendermint-core.ts",
    find: "return locked === undefined || ",
    replace: "return true || ",
    test: "test/quick.test.ts",
  },
  {
    name: "forgets-what-is-valid",
    what: "proposes a new block although one already has a quorum of prevotes",
    file: "src/core/rounds/tendermint-core.ts",
    find: "const { valid } = this;",
    replace: "const valid = undefined as QuorumBlock | undefined;",
    test: "test/quick.test.ts",
  },
  {
    name: "two-thirds-are-enough",
    what: "accepts exactly two thirds of the power as a quorum",
    file: "src/core/validators.ts",
    find: "power * 3 > this.total * 2",
    replace: "power * 3 >= this.total * 2",
    test: "test/quick.test.ts",
  },
  {
    name: "believes-every-signature",
    what: "does not verify the signatures of votes",
    file: "src/core/votes/vote-log.ts",
    find: "key !== undefined && this.#signatures.verify(key, textOfVote(this.#chain, vote), vote.signature)",
    replace: "key !== undefined",
    test: "test/quick.test.ts",
  },
  {
    name: "speaks-before-it-is-durable",
    what: "sends votes before they are durable",
    file: "src/core/votes/outbox.ts",
    find: "whenDurable: [stored, ...whenDurable] }];",
    replace: "whenDurable: [stored] }, ...whenDurable];",
    test: "test/quick.test.ts",
  },
];
