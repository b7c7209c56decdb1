// Sends the form of a sign-in link only once. A second request would find the link spent, and the browser would drop the first
// one's answer, which has the session. This is no module, so it runs before the button is shown.

let isOfferSent = false;
addEventListener("submit", event => {
  if (isOfferSent) event.preventDefault();
  isOfferSent = true;
});
addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
