"""The known flaws of the served protocols, and how many of them fault runs find."""
