export const recoveryWarning = `
!! DANGER: use this only when a majority of the nodes is PERMANENTLY LOST.
!! Acknowledged writes that have not reached this node are LOST.
!! Writes that were never acknowledged may take effect.
!! The lost nodes must NEVER start again with their old folders: two clusters of one name
!! would serve different data.
`;
