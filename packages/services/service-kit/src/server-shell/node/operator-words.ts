/** Makes a group's advice name what the operator of `command` can do, instead of functions and options. */
export function inOperatorWords(advice: string, command: string): string {
  return advice
    .replace(/call adoptFolder( \(.*?\))?/g, `run "${command} adopt"`)
    .replace(/recoverQuorum \(.*?\)/g, `"${command} recover"`)
    .replace("pass needsAllFounders", "set needsAllFounders")
    .replace("needsAllFounders: false", "COTERIE_BEGIN_WITH_MAJORITY=true");
}
