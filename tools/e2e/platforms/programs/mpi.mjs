import { world } from "@coterie/mpi";

const comm = await world();
const sum = await comm.allreduce(comm.rank + 1, (a, b) => a + b);
if (comm.rank === 0) console.log(`sum ${sum}`);
await comm[Symbol.asyncDispose]();
