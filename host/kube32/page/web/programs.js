// In the place of the web UI's programs.js: the page knows no pods.

export const drawPrograms = () => [];
export const drawExceptions = () => {};
