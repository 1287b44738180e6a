// Readers stop at every point, and resume on another node from what they were told.
import { Situations } from "@coterie/test-support/situations";
import { contract } from "../support/group.ts";

const transactions = [
  [
    ["/a", "created"],
    ["/a/1", "created"],
    ["/b", "created"],
    ["/a/2", "created"],
  ],
  [["/a/1", "written"]],
  [
    ["/a/2", "removed"],
    ["/a/3", "created"],
    ["/a/4", "created"],
    ["/b", "removed"],
  ],
];

async function read({ files }, from, count) {
  const changes = [];
  for await (const change of files.watch("/a", { from })) if (changes.push(change) === count) break;
  return changes;
}

contract(
  "readers of watches and lists stop anywhere, and miss nothing when they resume",
  async (t, Group) => {
    const situations = new Situations("within a transaction", "between transactions", "after a removed name");
    const group = await Group.open("resuming");
    let turn = 0;
    const onNextNode = (act) => group.ask(`n${1 + (turn++ % 4)}`, act);
    for (const changes of transactions)
      await onNextNode(({ files }) =>
        files.transaction(changes.map(([path, type]) => ({ path, content: type === "removed" ? null : "" }))),
      );
    const all = transactions.flat().filter(([path]) => path !== "/b");
    const transactionOf = (change) => transactions.find((changes) => changes.includes(change));
    for (let count = 1; count < all.length; count++) {
      const first = await onNextNode((node) => read(node, 0, count));
      const rest = await onNextNode((node) => read(node, first.at(-1).revision, all.length - count));
      t.deepEqual(
        [...first, ...rest].map(({ path, type }) => [path, type]),
        all,
        `after ${count} changes`,
      );
      const isWithin = transactionOf(all[count - 1]) === transactionOf(all[count]);
      situations.reach(isWithin ? "within a transaction" : "between transactions");
    }

    const names = ["1", "10", "2", "3"];
    for (let limit = 1; limit <= names.length; limit++) {
      const folder = `/list${limit}`;
      await onNextNode(({ files }) =>
        files.transaction(names.map((name) => ({ path: `${folder}/${name}`, content: "" }))),
      );
      const listed = [];
      let page = {};
      do {
        const after = page.next;
        page = await onNextNode(({ files }) => files.list(folder, { limit, after }));
        listed.push(...page.names);
        const isRemoved = await onNextNode(({ files }) => files.remove(`${folder}/${listed.at(-1)}`));
        situations.reach("after a removed name", isRemoved && page.next);
      } while (page.next);
      t.deepEqual(listed, names, `pages of ${limit}`);
    }
    t.deepEqual(situations.missed, []);
  },
);

contract("a watch does not resume from a revision that a restore has lost", async (t, Group) => {
  const group = await Group.open("restored");
  const { revision } = await group.ask("n1", ({ files }) => files.write("/a", "kept"));
  const resume = (from) => group.ask("n2", (node) => read(node, from, 1));
  await t.throwsAsync(resume(revision + 1), { name: "WatchBehindError" });
  const jump = { type: "advance", revision: 1_000, isAfterLoss: true };
  await group.ask(group.leader, ({ log }) => log.propose(jump));
  await group.ask("n1", ({ files }) => files.write("/a", "new"));
  await t.throwsAsync(resume(revision + 1), { name: "WatchBehindError" });
  t.like(await resume(revision), [{ revision: 1_001 }]);
});
