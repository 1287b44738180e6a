import test from "ava";
import { results, run } from "../simulation/program.ts";

/** The time until each operation of process 0 is complete, if process 1 receives after 300 ms. */
async function completions(length: number) {
  const [times] = await results({ size: 2 }, async (comm, { now, sleep }) => {
    const data = new Uint8Array(length);
    const operations = ["send", "ssend", "bsend", "isend", "issend"] as const;
    const times: Record<string, number> = {};
    for (const name of operations) {
      await comm.barrier();
      const began = now();
      if (comm.rank === 1) {
        await sleep(300);
        await comm.recv({ source: 0 });
      } else {
        if (name === "isend" || name === "issend") await comm[name](data, 1).wait();
        else await comm[name](data, 1);
        times[name] = Math.round((now() - began) / 100) * 100;
      }
    }
    return times;
  });
  return times;
}

test("short sends are complete at once, synchronous and long ones when they are received", async (t) => {
  t.deepEqual(await completions(8), { send: 0, ssend: 300, bsend: 0, isend: 0, issend: 300 });
  t.deepEqual(await completions(100_000), { send: 300, ssend: 300, bsend: 0, isend: 300, issend: 300 });
});

test("two matching messages arrive in the order of sending, whatever their length", async (t) => {
  const [, received] = await results({ size: 2 }, async (comm) => {
    if (comm.rank === 0) {
      const long = comm.isend(new Uint8Array(1 << 20).fill(1), 1);
      await comm.send(new Uint8Array([2]), 1);
      return long.wait();
    }
    const messages = [await comm.recv<Uint8Array>(), await comm.recv<Uint8Array>()];
    return messages.map(({ data }) => [data.length, data[0]]);
  });
  t.deepEqual(received, [
    [1 << 20, 1],
    [1, 2],
  ]);
});

test("a receive by tag or source may take a later message, otherwise it takes the first", async (t) => {
  const [received] = await results({ size: 3 }, async (comm, { sleep }) => {
    if (comm.rank > 0) {
      await sleep(comm.rank);
      for (const tag of [1, 2]) await comm.send(`${comm.rank}:${tag}`, 0, tag);
      return undefined;
    }
    await sleep(50);
    const order = [{ tag: 2 }, { source: 2 }, {}, {}];
    const texts: unknown[] = [];
    for (const match of order) texts.push((await comm.recv(match)).data);
    return texts;
  });
  t.deepEqual(received, ["1:2", "2:1", "1:1", "2:2"]);
});

test("a message that is too long is discarded, and the next one is not affected", async (t) => {
  for (const length of [100, 100_000]) {
    const [, received] = await results({ size: 2 }, async (comm) => {
      if (comm.rank === 0) {
        await comm.send(new Uint8Array(length), 1);
        return comm.send("next", 1);
      }
      const error = await comm.recv({ bytesMax: 10 }).catch(({ code }) => code);
      return [error, (await comm.recv()).data];
    });
    t.deepEqual(received, ["MPI_TRUNCATED", "next"]);
  }
});

test("a receive is either cancelled or completed", async (t) => {
  const [, ended] = await results({ size: 2 }, async (comm, { sleep }) => {
    if (comm.rank === 0) return sleep(100).then(() => comm.send("late", 1));
    const receive = comm.irecv();
    const wasCancelled = receive.cancel();
    const error = await receive.wait().catch(({ code }) => code);
    const timeout = await comm.recv({}, { timeoutMs: 10 }).catch(({ code }) => code);
    return [wasCancelled, error, timeout, (await comm.recv()).data];
  });
  t.deepEqual(ended, [true, "MPI_CANCELLED", "MPI_UNFINISHED", "late"]);
});

test("probe waits for a message without receiving it; ask sends and waits for the reply", async (t) => {
  const [answer, probed] = await results({ size: 2 }, async (comm) => {
    if (comm.rank === 0) return comm.ask({ question: 6 }, 1, 7);
    const none = comm.iprobe();
    const found = await comm.probe();
    const { data, source, tag } = await comm.recv<{ question: number }>(found);
    await comm.send(data.question * 7, source, tag);
    return [none, found];
  });
  t.is(answer, 42);
  t.deepEqual(probed, [undefined, { source: 0, tag: 7 }]);
});

test("bsend fails if its buffer is full, and works again when messages have been sent", async (t) => {
  const [codes] = await results({ size: 2, options: { bufferBytesMax: 150_000 } }, async (comm) => {
    const data = new Uint8Array(100_000);
    if (comm.rank === 1) return [await comm.recv(), await comm.recv()].length;
    comm.bsend(data, 1);
    const codes: unknown[] = [];
    try {
      comm.bsend(data, 1);
    } catch (error) {
      codes.push((error as { code: string }).code);
    }
    while (codes.length < 2)
      try {
        await comm.ssend(new Uint8Array(0), 0, 1, { timeoutMs: 5 }).catch(() => {});
        comm.bsend(data, 1);
        codes.push("sent");
      } catch {}
    return codes;
  });
  t.deepEqual(codes, ["MPI_BUFFER_FULL", "sent"]);
});

test("invalid ranks are rejected", async (t) => {
  const ends = await run({ size: 2 }, (comm) => comm.send("x", 2));
  t.regex(String(ends[0]![1]), /a rank from 0 to 1, not 2/);
});

test("a receive that is aborted at once does not lose a message", async (t) => {
  const [, received] = await results({ size: 2 }, async (comm, { sleep }) => {
    if (comm.rank === 0) return comm.send("kept", 1);
    await sleep(100);
    const signal = AbortSignal.abort(new Error("aborted"));
    const { data } = await comm.recv({}, { signal });
    return [data, comm.iprobe()];
  });
  t.deepEqual(received, ["kept", undefined]);
});

test("an exchange with invalid arguments leaves neither a message nor a receive behind", async (t) => {
  const [, received] = await results({ size: 2 }, async (comm, { sleep }) => {
    if (comm.rank === 0) return sleep(100).then(() => comm.send("next", 1));
    const codeOf = ({ code = "not copied" }: { code?: string }): string => code;
    const codes = [
      await comm.sendrecv("x", 2).catch(codeOf),
      await comm.sendrecv(Symbol("x"), 1).catch(codeOf),
      await comm.sendrecv("x", 1, { tag: -1 }).catch(codeOf),
    ];
    await sleep(200);
    return [...codes, (await comm.recv()).data, comm.iprobe()];
  });
  t.deepEqual(received, ["COTERIE_OPTION", "not copied", "COTERIE_OPTION", "next", undefined]);
});

test("an operation that its caller has given up does not count as a deadlock", async (t) => {
  for (const isAborted of [false, true])
    for (const name of ["recv", "probe", "ssend"] as const) {
      const [, received] = await results({ size: 2 }, async (comm, { sleep }) => {
        if (comm.rank === 1) return (await comm.recv({ source: 0, tag: 2 })).data;
        const controller = new AbortController();
        const giveUp = isAborted ? { signal: controller.signal } : { timeoutMs: 10 };
        sleep(10).then(() => controller.abort());
        const call = name === "ssend" ? comm.ssend("x", 1, 1, giveUp) : comm[name]({ source: 1 }, giveUp);
        await call.catch(() => {});
        await sleep(20_000);
        return comm.send("done", 1, 2);
      });
      t.is(received, "done");
    }
});

test("cancelling a receive ends the wait for it", async (t) => {
  const [codes] = await results({ size: 2 }, async (comm, { sleep }) => {
    if (comm.rank === 1) return sleep(100);
    const receive = comm.irecv();
    const waiting = receive.wait().catch(({ code }) => code);
    await sleep(10);
    return [receive.cancel(), receive.test(), await waiting];
  });
  t.deepEqual(codes, [true, true, "MPI_CANCELLED"]);
});

test("each wait for a request has its own timeout and signal", async (t) => {
  const [ends] = await results({ size: 2 }, async (comm, { sleep }) => {
    if (comm.rank === 1) return sleep(300).then(() => comm.send("late", 0));
    const request = comm.irecv({ source: 1 });
    const limits = [{ timeoutMs: 200 }, undefined, { timeoutMs: 100 }, { signal: AbortSignal.abort() }];
    const ends = await Promise.allSettled(limits.map((limit) => request.wait(limit)));
    return ends.map((end) => (end.status === "fulfilled" ? end.value.data : end.reason.message));
  });
  t.deepEqual(ends, [
    "The operation was not complete within 200 ms. It continues.",
    "late",
    "The operation was not complete within 100 ms. It continues.",
    AbortSignal.abort().reason.message,
  ]);
});
