import test from "ava";
import { nextOpening } from "../src/host/opening.ts";
import { processIdOf, seededRandom } from "../src/index.ts";

test("the same seed gives the same stream", (t) => {
  const draw = () =>
    Array.from(
      { length: 8 },
      (
        (r) => () =>
          r.uint32()
      )(seededRandom(42)),
    );
  t.deepEqual(draw(), draw());
});

test("a draw from one fork does not disturb another", (t) => {
  const quiet = seededRandom(1);
  const busy = seededRandom(1);
  busy.uint32();
  busy.fork("network").uint32();
  t.is(quiet.fork("disk").uint32(), busy.fork("disk").uint32());
});

test("between covers its range, ends included, evenly", (t) => {
  const random = seededRandom("between");
  const seen = [0, 0, 0, 0];
  for (let i = 0; i < 40_000; i++) {
    const index = random.between(3, 6) - 3;
    seen[index] = seen[index]! + 1;
  }
  for (const count of seen) t.true(Math.abs(count - 10_000) < 500, `${seen}`);
});

test("a seed gives the same stream in every version", (t) => {
  const random = seededRandom("golden");
  const drawn = [random.uint32(), random.uint32(), random.uint32(), random.fork("disk").uint32()];
  t.deepEqual(drawn, [2671741812, 171586737, 1172848619, 3488619741]);
  t.is(seededRandom(7).uint32(), 2201555341);
  t.is(random.float(), 0.4801778825931251);
  t.is(random.between(1, 1_000), 266);
});

test("the id of a process is the same at each call, differs between processes, and draws nothing from the host", (t) => {
  const [a, b] = [1, 2].map((seed) => ({ random: seededRandom(seed) }));
  const id = processIdOf(a);
  t.is(a.random.uint32(), seededRandom(1).uint32());
  t.deepEqual([processIdOf(a), processIdOf(b) === id], [id, false]);
  const ids = Array.from({ length: 50 }, (_, seed) => processIdOf({ random: seededRandom(seed) }));
  t.is(Math.floor(Math.log2(Math.max(...ids))), 29);
});

test("nextOpening gives each opening of a part its own stream, and the last number of the earlier ones", (t) => {
  const random = seededRandom(1);
  const open = (name = "a") => nextOpening({ random }, name);
  const [first, second] = [open(), open()];
  first.end(7);
  second.end(3);
  const all = [first, second, open(), open("b"), nextOpening({ random: seededRandom(1) }, "a")];
  t.is(all.map(({ number, last }) => `${number} ${last}`).join(), "0 0,1 0,2 7,0 0,0 0");
  t.is(first.random, random);
  t.is(new Set(all.slice(0, 3).map(processIdOf)).size, 3);
});
