// Follows a switchover that outlasts the agent's answer, as with a long checkpoint.

const POLL_MS = 250;

/**
 * @typedef {{ code: string, subject?: string, text: string }} Condition
 * @typedef {{ to: string, kind_text?: string }} Change
 * @typedef {{ lease: { holder?: string }, cluster: { conditions: Condition[] }, failovers: Change[] }} Picture
 * @typedef {{ status: number, text: string, leader?: string }} Answer
 */

/** @param {Picture} picture */
const progressIn = (picture) =>
  picture.cluster.conditions.find((it) => it.code === 'procedure_running' && it.subject === 'switchover')?.text;

/**
 * Waits while an agent reports the switchover, whose steps all have time limits.
 * @param {{ picture: Picture }} live
 * @param {string} former the leader before the request
 * @param {Answer} answer the agent's, which stands if nothing more is known
 * @param {(text: string) => void} onProgress
 * @returns {Promise<Answer>}
 */
export async function followSwitchover(live, former, answer, onProgress) {
  const wasRunning = progressIn(live.picture);
  for (let text = wasRunning; text; text = progressIn(live.picture)) {
    onProgress(`${text}.`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  const { lease: { holder }, failovers } = live.picture;
  if (!holder || holder === former) {
    return wasRunning ? { ...answer, text: `The switchover has ended without a new leader. See the log of ${former}.` } : answer;
  }
  const last = failovers.at(-1);
  return last?.to === holder && last.kind_text === 'failover'
    ? { ...answer, text: `The leader failed meanwhile, and ${holder} was promoted in a failover.` }
    : { status: 200, text: `${holder} is now the leader.`, leader: holder };
}
