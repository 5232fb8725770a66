import { checkContract } from './contract.ts';
import { Ledgers } from './ledgers.ts';
import { drive, WARM_UP } from './load.ts';
import { measurePhase, settle } from './phase.ts';
import type { Measure, Phase } from './phase.ts';
import type { Contender } from './systems/catalog.ts';
import { withSystem } from './systems/system.ts';

/** Added to a phase's own length. The slowest system needs about 30 s to ramp up and drain. */
const PHASE_TIMEOUT_MS = 90_000;

/**
 * After this many failures, a system's remaining phases are skipped, so that it cannot block the
 * run.
 */
const MAX_FAILURES = 2;

export interface SystemRun {
  readonly seconds: number;
  readonly warmUp: number;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
  readonly onMeasure: (phase: Phase, measure: Measure) => Promise<void>;
  readonly onFailure: (phases: readonly Phase[], message: string) => Promise<void>;
}

/** Measures each phase. A failed phase may leave orders behind, so the next one gets a new system. */
export async function measureSystem(contender: Contender, run: SystemRun): Promise<void> {
  const warmUp = run.warmUp * (contender.warmUps ?? 1);
  const left = [...contender.phases];
  for (let failures = 1; left.length > 0; failures += 1) {
    const progress = { hasStarted: false };
    try {
      await withSystem(contender.start, run, async (system) => {
        const ledgers = new Ledgers(system);
        if (contender.keepsContract) await checkContract(system, ledgers, limited(run, 0));
        const finished = await drive(system, {
          ...WARM_UP,
          seconds: warmUp,
          signal: limited(run, warmUp),
        });
        ledgers.expect(finished);
        await settle(system);
        progress.hasStarted = true;
        for (const phase of [...left]) {
          const options = { seconds: run.seconds, finished, signal: limited(run, run.seconds) };
          const { measure, load } = await measurePhase(system, phase, options);
          if (phase.scenario !== 'replay') ledgers.expect(load);
          await ledgers.check();
          await run.onMeasure(phase, measure);
          left.shift();
        }
      });
    } catch (error) {
      run.signal.throwIfAborted();
      const lost = left.splice(0, progress.hasStarted && failures < MAX_FAILURES ? 1 : left.length);
      await run.onFailure(lost, error instanceof Error ? error.message : String(error));
    }
  }
}

function limited({ signal }: SystemRun, seconds: number): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(seconds * 1_000 + PHASE_TIMEOUT_MS)]);
}
