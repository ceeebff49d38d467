import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expectOwnNamespaces, tempDir } from '@tandem/testing';

/** It thaws when its input closes, so also when the test is killed. A frozen file system would keep its loop device. */
const FREEZE = `trap '' INT TERM HUP PIPE; fsfreeze --freeze "$0" || exit; echo frozen; read -r _; fsfreeze --unfreeze "$0"`;

const run = promisify(execFile);

/**
 * An ext4 file system on a loop device, whose power can be cut. Its image lies on a second file system. Freezing that
 * one stops the device between any two writes, also in the middle of a sync, so a copy shows a single moment.
 */
export class Disk {
  /** The mount point. */
  readonly path: string;
  readonly #outer: string;
  readonly #image: string;
  readonly #folder = tempDir('disk');

  private constructor(mounts: string) {
    this.path = join(mounts, 'disk');
    this.#outer = join(mounts, 'outer');
    this.#image = join(this.#outer, 'image');
  }

  static async create(): Promise<Disk> {
    expectOwnNamespaces();
    const disk = new Disk(await mkdtemp('/run/disk-'));
    await mountNew(join(disk.#folder.path, 'outer'), '2G', disk.#outer);
    await mountNew(disk.#image, '1G', disk.path);
    return disk;
  }

  /**
   * Stops the device, copies its image, and mounts the copy in its place. What was only in the page cache is gone.
   *
   * @param kill kills all who use the disk. Until then they run on, and whatever they acknowledge must be in the copy.
   */
  async cutPower(kill: () => Promise<unknown>): Promise<void> {
    const copy = join(this.#folder.path, 'copy');
    const freezer = spawn('sh', ['-c', FREEZE, this.#outer], { detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
    const thawed = once(freezer, 'exit');
    let killed: Promise<unknown>;
    try {
      await Promise.race([once(freezer.stdout, 'data'), thawed]);
      if (freezer.exitCode !== null) throw new Error(`cannot freeze ${this.#outer}`);
      await run('cp', ['--sparse=always', this.#image, copy]);
      // A process that waits for the disk ends only after the thaw.
      killed = kill();
    } finally {
      freezer.stdin.end();
    }
    await Promise.all([killed, thawed]);
    await run('umount', [this.path]);
    await run('cp', ['--sparse=always', '--remove-destination', copy, this.#image]);
    await mount(this.#image, this.path);
  }

  /** The kernel frees a loop device with its mount. */
  async stop(): Promise<void> {
    await run('umount', ['--lazy', this.path, this.#outer]);
    await this.#folder.remove();
  }
}

async function mountNew(image: string, size: string, path: string): Promise<void> {
  await run('mkfs.ext4', ['-q', '-E', 'lazy_itable_init,lazy_journal_init', image, size]);
  await mkdir(path);
  await mount(image, path);
}

function mount(image: string, path: string): Promise<unknown> {
  return run('mount', ['-o', 'loop,noinit_itable', image, path]);
}
