CREATE TABLE shows (
    name text PRIMARY KEY,
    free integer NOT NULL
);

CREATE TABLE tickets (
    id uuid PRIMARY KEY,
    show text NOT NULL REFERENCES shows,
    buyer text NOT NULL,
    paid boolean NOT NULL DEFAULT false,
    held_until timestamptz NOT NULL
);
