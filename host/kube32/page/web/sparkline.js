// In the place of the web UI's sparkline.js: the page keeps only the latest readings.

export const newSparkline = () => "";
export const drawSparkline = () => {};
