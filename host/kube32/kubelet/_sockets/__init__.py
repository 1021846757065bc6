"""The sockets of pods. Their state belongs to the event loop, to which each host function passes its call."""
