/** Adapts a group's advice to a cluster, which has seeds instead of peers, and no option to begin with a majority. */
export function inOperatorWords(advice: string): string {
  return advice.replace(/ [^.]*needsAllFounders[^.]*\./, "").replace("the host's peers", "the seeds");
}
