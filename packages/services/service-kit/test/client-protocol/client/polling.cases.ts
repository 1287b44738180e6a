import test from "ava";
import { keepPolling } from "../../../src/client-protocol/index.ts";
import { gatewaysOf } from "../support/gateways.ts";

/** Polls with the given answers, one after the other. Records when each poll begins, and what is taken. */
function polling(answers, more = {}) {
  const { client, clock } = gatewaysOf({});
  const { link } = client();
  const end = new AbortController();
  const seen = { times: [], taken: [], hasEnded: false };
  void keepPolling(link, {
    signal: end.signal,
    retryMs: 100,
    poll: async () => answers[seen.times.push(clock.now()) - 1]({ link, end }),
    take: (news, stop) => (news === "last" ? stop() : seen.taken.push(news)),
    ...more,
  }).then(() => (seen.hasEnded = true));
  return { seen, clock, end };
}

const fail = () => Promise.reject(new Error("failed"));

test("polling: pauses after a failure, and after an answer only if asked to", async (t) => {
  for (const pauseMs of [0, 7]) {
    const { seen, clock } = polling([() => 1, fail, () => undefined, () => "last"], { pauseMs });
    await clock.pass(1_000);
    const times = [0, pauseMs, 100 + pauseMs, 100 + 2 * pauseMs];
    t.deepEqual(seen, { times, taken: [1, undefined], hasEnded: true });
  }
});

test("polling: ends at once with its signal or its link, and takes no late answer", async (t) => {
  const closeLink = ({ link }) => link[Symbol.dispose]() ?? fail();
  for (const answer of [({ end }) => end.abort(), closeLink, fail]) {
    const { seen, clock, end } = polling([answer]);
    await clock.pass(1);
    if (answer === fail) end.abort();
    await clock.pass(1);
    t.deepEqual(seen, { times: [0], taken: [], hasEnded: true });
  }
});
