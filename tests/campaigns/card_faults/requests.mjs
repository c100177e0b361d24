// Requests whose status matters to the campaign.
import {waitFor} from './shop.mjs';

let requests = 0;

/**
 * Posts to the running instances of a participant in turn, until one answers with an expected status.
 * @param {import('./shop.mjs').Shop} shop
 * @param {string} participant
 * @param {string} path
 * @param {{headers: Record<string, string>, body: string}} request
 * @param {number[]} expected any other status is an error, unless it asks for a repetition
 * @returns {Promise<number>} the status
 */
export function post(shop, participant, path, request, expected) {
  return waitFor(`an answer to ${path}`, async () => {
    const running = shop.instances.filter((instance) => instance.participant === participant && instance.url);
    if (running.length === 0) return null;
    const url = running[requests++ % running.length].url + path;
    const answer = await fetch(url, {...request, method: 'POST', signal: AbortSignal.timeout(30_000)})
      .then(async (response) => ({status: response.status, text: await response.text()}))
      .catch(() => null);
    if (!answer || answer.status === 409 || answer.status >= 500) return null;
    if (!expected.includes(answer.status)) throw new Error(`${path} has answered ${answer.status} ${answer.text} to ${request.body}`);
    return answer.status;
  });
}
