// Repeats the most important test with Paxos. All tests: `npm run nx -- test:paxos @coterie/demo`.
process.env.COTERIE_CONSENSUS = "paxos";
await import("./command-line/recover.cases.ts");
