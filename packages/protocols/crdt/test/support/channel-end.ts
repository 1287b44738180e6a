/** A host and one end of a channel, whose time and peers are played by the test. */
export function channelEnd() {
  const [sent, wakes] = [[], new Set()];
  let now = 0;
  const wake = (at, run) => {
    const one = { at, run };
    wakes.add(one);
    return () => wakes.delete(one);
  };
  const end = {
    sent,
    wakes,
    isFull: false,
    host: { clock: { now: () => now, wake }, random: { float: () => 0.5 } },
    channel: {
      send: (to, message) => !end.isFull && sent.push({ to, message, atMs: now }) > 0,
      receive: (receiver) => Object.assign(end, { hear: receiver }),
    },
    /** Lets time pass. The timers of a process that `isPaused` run at the end. */
    pass(ms, isPaused = false) {
      const untilMs = now + ms;
      for (;;) {
        const [next] = [...wakes].filter(({ at }) => at <= untilMs).sort((a, b) => a.at - b.at);
        now = next === undefined || isPaused ? untilMs : Math.max(now, next.at);
        if (next === undefined) return;
        wakes.delete(next);
        next.run();
      }
    },
  };
  return end;
}
