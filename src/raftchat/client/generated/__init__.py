"""What `make reference` writes from the declarations of the server's routes; `scripts/clients/` is the generator."""
