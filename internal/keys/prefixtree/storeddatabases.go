package prefixtree

import (
	"errors"

	"slotbench/internal/keys/partfile"
)

// The limits of the patterns by database in a summary file.
const (
	leastStoredPatterns = 16                    // for each database, however many there are
	maxDatabaseRows     = 4 * maxStoredPatterns // of all databases; beyond this, none are stored
)

// storedDatabase holds the patterns of one database, as a Section does for all.
type storedDatabase struct {
	DB       int                          `json:"db"`
	Patterns partfile.List[storedPattern] `json:"rows,omitempty"`
	Quantum  [loads]float64               `json:"quantum,omitzero"`
}

// Section returns the patterns of all keys and of each database, for a summary file.
// The Collector must not be used afterwards.
func (c *Collector) Section() *Section {
	databases := c.storedDatabases()
	s := c.Tree().Section()
	s.Databases = databases
	return s
}

func (c *Collector) storedDatabases() (stored []storedDatabase) {
	numbers := c.Databases()
	if len(numbers) == 1 {
		return []storedDatabase{{DB: numbers[0]}}
	}
	rows := 0
	for _, db := range numbers {
		own := c.Database(db).Tree().section(max(maxStoredPatterns/len(numbers), leastStoredPatterns))
		if rows += len(own.Patterns); rows > maxDatabaseRows {
			return nil
		}
		stored = append(stored, storedDatabase{db, own.Patterns, own.Quantum})
	}
	return stored
}

// addStoredDatabases adds the patterns by database. It must precede c.addPatterns(s).
func (c *Collector) addStoredDatabases(s *Section) error {
	if len(s.Databases) == 0 && len(s.Patterns) > 0 {
		c.forgetDatabases()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, db := range s.Databases { // all of them first, since only the second gives the first a table
		if db.DB < 0 {
			return partfile.Damaged(errors.New("a database has a negative number"))
		}
		c.databases.admit(db.DB, c.table)
	}
	for _, db := range s.Databases {
		to := c.databases.tables[db.DB]
		if to == nil {
			continue
		}
		patterns := &Section{Patterns: db.Patterns, Quantum: db.Quantum}
		if len(s.Databases) == 1 {
			patterns = s
		}
		own := New("")
		if err := own.addPatterns(patterns); err != nil {
			return err
		}
		c.databases.copyForms(to, own.table)
	}
	return nil
}
