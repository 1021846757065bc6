// Exchanges a Kubernetes token for a session. The dashboard takes the session's key from its URL.

const form = document.querySelector("form");

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  try {
    const body = JSON.stringify(Object.fromEntries(new FormData(form)));
    const response = await fetch("/sign-in", { method: "POST", body });
    if (!response.ok) throw new Error(await response.text());
    location.replace(`/#${(await response.json()).key}`);
  } catch (error) {
    form.querySelector("[role=alert]").textContent = `Cannot sign in: ${error.message}`;
  }
});
