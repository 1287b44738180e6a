/** The cluster in a queue's name: `berlin` in `mails@berlin`. */
export function clusterOf(queue: string): string | undefined {
  const at = queue.lastIndexOf("@");
  return at < 1 ? undefined : queue.slice(at + 1);
}

/** The queue's name within the cluster `own`: in the cluster `paris`, `mails@paris` is `mails`. */
export function nameIn(own: string | null, queue: string): string {
  const cluster = clusterOf(queue);
  return cluster !== undefined && cluster === own ? queue.slice(0, -cluster.length - 1) : queue;
}
