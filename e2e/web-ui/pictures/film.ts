/** Records the README animation of about thirty seconds: a blocked append, then a failover. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { newDirectory } from '../../../harness/support/directory.ts';
import { mustAppend } from '../../../harness/support/http/client.ts';
import { type Member, type Members, processes } from '../../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../../harness/support/nodes/timeouts.ts';
import { launch } from '../../../harness/ui/browser/browser.ts';
import { type LogPage, logPage } from '../../../harness/ui/browser/page.ts';

/** An ffmpeg filter that reduces the colours to a palette, because the package contains the pictures. */
export function paletteFilter(colours: number): string {
  return `split[a][b];[a]palettegen=max_colors=${colours}:reserve_transparent=0[p];[b][p]paletteuse=dither=none`;
}

const VIEWPORT = { width: 1120, height: 740 };
/** The film omits the sidebar, whose changes would make every frame as large as the first. */
const FILM_STYLE = `
  main { grid-template-columns: minmax(0, 1fr); }
  #side { display: none; }
  #caption {
    position: fixed; inset: auto 0 0 0; margin: 0; padding: 14px; font-size: 19px; text-align: center;
    color: #fff; background: #1b2333;
  }`;
const READ_MS = 2000;
/** The pause between screenshots. Animations would otherwise double the size of the file. */
const FRAME_MS = 900;
/** How long the last frame is shown before the animation loops. */
const LAST_MS = 3000;

interface Shot {
  readonly png: Buffer;
  readonly atMs: number;
}

/** Runs the scenario on a new cluster, records the web UI, and writes the animation. */
export async function film(t: TestContext): Promise<void> {
  const members = await processes.startMembers(t, 3, {
    STARTED_BY: 'make',
    ...SHORT_ELECTION_TIMEOUT,
    HEARTBEAT_INTERVAL_MS: 750,
  });
  const master = await members.waitUntilHealthy();
  const messages = ['apples', 'bread', 'tea'].map((item, i) =>
    JSON.stringify({ order: i + 1, item, paid: i !== 1 }),
  );
  await mustAppend(master, { messages, tags: [['paid'], ['open'], ['paid']], w: 'all' });
  const page = logPage(
    await (await launch()).newPage({ viewport: VIEWPORT, reducedMotion: 'reduce' }),
  );
  await page.goto(master.url);
  await page.evaluate(`{
    const style = new CSSStyleSheet();
    style.replaceSync(${JSON.stringify(FILM_STYLE)});
    document.adoptedStyleSheets = [style];
    document.body.appendChild(document.createElement('p')).id = 'caption';
    document.body.style.height = 'calc(100dvh - 56px)';
  }`);
  await page.untilMode('ok');
  // A viewer without animations shows the first frame.
  await caption(page, 'Each message gets a row, with a square for each node that stores it.');
  const shots = await record(page, () => play(members, master, page));
  await page.close();
  writeAnimation(shots, newDirectory(t));
}

async function play(members: Members, master: Member, page: LogPage) {
  const slow = members.others(master).at(-1) as Member;
  const everywhere = ['visible', 'visible', 'visible'];
  await sleep(READ_MS);
  await page.compose('Hello', 'all', 'acked');
  await sleep(READ_MS);

  await caption(
    page,
    `Node ${slow.id} is taken down. The master retries, and an append with w=3 waits.`,
  );
  await page.button(`Take down ${slow.id}`).click();
  await page.compose('Needs all three nodes', 'all', 'waiting');
  await page.compose('Two are enough', 'majority');
  await sleep(READ_MS);
  await page.button(`Bring back ${slow.id}`).click();
  await page.untilAppend('Needs all three nodes', 'acked');
  await page.untilStates('Two are enough', ...everywhere);

  await caption(page, `The master, ${master.id}, is taken down. The others elect a new one.`);
  await page.button(`Take down ${master.id}`).click();
  await page.untilStatus('Failover from');
  await sleep(READ_MS);
  await page.compose('by the new master', 'majority', 'acked');
  await sleep(READ_MS);

  await caption(page, `Node ${master.id} comes back and catches up.`);
  await page.button(`Bring back ${master.id}`).click();
  await page.untilStates('by the new master', ...everywhere);
  await page.untilMode('ok');
  // The last frame must show the node in sync.
  await sleep(READ_MS);
}

/** Shows a caption below the page. */
async function caption(page: LogPage, text: string): Promise<void> {
  await page.mouse.move(560, 720);
  await page.evaluate(`caption.textContent = ${JSON.stringify(text)}`);
  await sleep(READ_MS);
}

/** Takes screenshots while the scenario runs. */
async function record(page: LogPage, scenario: () => Promise<void>): Promise<Shot[]> {
  const shots: Shot[] = [];
  let isOver = false;
  const shoot = async () => {
    while (!isOver) {
      shots.push({ atMs: performance.now(), png: await page.screenshot() });
      await sleep(FRAME_MS);
    }
  };
  const end = () => {
    isOver = true;
  };
  await Promise.all([scenario().finally(end), shoot()]);
  return shots;
}

/** Drops repeated frames, and shows each frame until the next different one. */
function writeAnimation(shots: readonly Shot[], folder: string): void {
  const different = shots.filter(({ png }, i) => shots[i - 1]?.png.equals(png) !== true);
  const list = different.map(({ png, atMs }, i) => {
    writeFileSync(`${folder}/${i}.png`, png);
    return `file ${i}.png\nduration ${((different[i + 1]?.atMs ?? atMs) - atMs) / 1000}\n`;
  });
  writeFileSync(`${folder}/list`, list.join(''));
  const output = `-vsync vfr -v error -vf ${paletteFilter(48)} -compression_level 9 -plays 0 -final_delay ${LAST_MS / 1000} -f apng docs/images/page.png`;
  execFileSync('ffmpeg', ['-y', '-f', 'concat', '-i', `${folder}/list`, ...output.split(' ')]);
}
