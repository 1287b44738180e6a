let lastSession = 0;

/** Adds the sessions that a gateway needs to a fake log. A repeated command of a session gets the result of the first one. */
export function addSessions(log, machine) {
  const results = new Map();
  const [apply, propose] = [machine.apply.bind(machine), log.propose.bind(log)];
  machine.apply = ({ once, ...command }, position) => {
    if (once === undefined) return apply(command, position);
    if (!results.has(once)) results.set(once, apply(command, position));
    return results.get(once);
  };
  log.propose = (command, { once, ...wait } = {}) =>
    propose(once ? { ...command, once: `${once.session}/${once.sequence}` } : command, wait);
  log.openSession = async () => ({ id: ++lastSession, propose });
  return log;
}

/** Like `addSessions`, for the `log` option. */
export const withSessions = (open) => async (host, options) =>
  addSessions(await open(host, options), options.stateMachine);
