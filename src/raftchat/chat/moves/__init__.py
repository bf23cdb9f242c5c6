"""Moving messages and threads: the orders, what a copy takes along, and where an old ID leads."""
