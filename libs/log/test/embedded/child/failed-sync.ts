import { JournalFile } from '../../../src/embedded/journal/journal-file.ts';
import { encodeFrame } from '../../../src/embedded/files/frame.ts';

// Appends two frames and syncs each, and syncs once more if that fails.
const file = new JournalFile(process.argv[2] ?? '', 'segment', 'create');
for (const sequence of [1, 2]) {
  const { frame, buffers } = encodeFrame({ file: file.name, position: file.size, sequence }, {});
  file.append(frame, buffers);
  await file.sync().catch(() => file.sync());
}
