"""What drivers and jobs share: actions, views, feeds, rights and services. It imports neither of the two."""
