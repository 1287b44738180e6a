// Power failures and full disks, with commands that are large enough for sparse segments.
import { crc32 } from "node:zlib";
import { withHost } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import { bytes, stateMachine } from "@coterie/state-machine";
import { DiskFullError } from "@coterie/storage";
import test from "ava";

const sizes = { commandBytesMax: 300_000, journalSegmentBytes: 2 ** 20 };
const lengths = [65_536, 290_000, 100, 200_000, 16_384, 250_000];

function commandOf(number) {
  const command = Buffer.alloc(lengths[number % lengths.length], `${number},`);
  command.writeUInt32LE(number);
  return command;
}

const checksums = () =>
  stateMachine({
    initial: { sums: {} },
    commands: bytes,
    apply(state, command) {
      state.sums[Buffer.from(command.subarray(0, 4)).readUInt32LE()] = crc32(command);
      return true;
    },
    query: (state) => ({ ...state.sums }),
  });

/** A disk that always reports plenty of room. While it is full, it refuses writes to sparse segments too. */
function withSparseFiles(host, isFull, sparse) {
  const changes = {
    freeBytes: async () => 2 ** 40,
    async open(path, options) {
      const file = await host.disk.open(path, options);
      const [write, truncate] = [file.write.bind(file), file.truncate.bind(file)];
      file.truncate = (length) => {
        if (path.endsWith("next.draft") && length > 0) sparse.count++;
        return truncate(length);
      };
      file.write = (position, chunks) =>
        isFull() && path.endsWith(".journal")
          ? Promise.reject(new DiskFullError("full"))
          : write(position, chunks);
      return file;
    },
  };
  const get = (disk, name) => changes[name] ?? disk[name]?.bind?.(disk) ?? disk[name];
  return withHost(host, { disk: new Proxy(host.disk, { get }) });
}

const faults = {
  async "a power failure of all members"({ world, write }) {
    await write(1);
    for (const id of world.ids) world.crash(id);
  },
  async "full disks on a majority"({ world, write }) {
    for (const id of ["n1", "n2"]) world.platter(id).full = true;
    await write(3);
    await world.runFor(2_000);
    world.crash("n1");
    for (const id of world.ids) world.platter(id).full = false;
  },
};

export function testLargeCommands(name, create, createGroups) {
  const journals = {
    "its own journal": (host, options) => create(host, { ...sizes, ...options, group: "g" }),
    "a shared journal": async (host, options) => (await createGroups(host, sizes)).open("g", options),
  };
  for (const [journal, open] of Object.entries(journals))
    for (const [fault, inject] of Object.entries(faults))
      test.serial(`${name} with ${journal} loses no large command in ${fault} [slow]`, async (t) => {
        const sparse = { count: 0 };
        for (let seed = 1; seed <= (process.env.EVERY_PLACE ? 40 : 2); seed++) {
          const world = new World({
            seed,
            nodes: 3,
            machines: { health: true },
            disk: { sync: { minMs: 0.5, meanMs: 4 } },
            start: (host, voters) =>
              open(
                withSparseFiles(host, () => world.platter(host.id).full, sparse),
                { voters, stateMachine: checksums() },
              ),
          });
          const acknowledged = {};
          let next = 0;
          async function write(rounds) {
            for (let round = 0; round < rounds; round++) {
              for (let i = 0; i < 3; i++) {
                const number = next++;
                const command = commandOf(number);
                world.on(world.ids[round % 3], (member) => {
                  member.propose(command).then(
                    () => Object.assign(acknowledged, { [number]: crc32(command) }),
                    () => {},
                  );
                });
              }
              await world.runFor(round === rounds - 1 ? (seed * 7) % 20 : 25);
            }
          }
          await world.call("n1", (member) => member.propose(commandOf(next++), { timeoutMs: 50_000 }));
          await write(12);
          await inject({ world, write });
          for (const id of world.ids) world.start(id);
          await world.runFor(5_000);
          await write(2);
          await world.runFor(2_000);
          t.true(Object.keys(acknowledged).length >= 30 && next - 1 in acknowledged);
          t.deepEqual(world.failures, []);
          for (const id of world.ids)
            t.like(await world.call(id, (member) => member.read(null)), acknowledged, `seed ${seed}, ${id}`);
        }
        t.true(sparse.count > 0, "a journal has prepared a sparse segment");
      });
}
