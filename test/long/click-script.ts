/** Returns a script that measures the time from a click to the frame after its answer. */
export function clickScript(target: string, answer: string): string {
  return `(async () => {
    const frame = () => new Promise(requestAnimationFrame);
    const began = performance.now();
    document.querySelector(${JSON.stringify(target)}).click();
    do await frame(); while (!document.querySelector(${JSON.stringify(answer)}));
    await frame();
    return Math.round(performance.now() - began);
  })()`;
}
