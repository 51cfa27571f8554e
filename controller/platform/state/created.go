package state

// CreationCheck judges a resource that a command has just created, given by its full name. It runs inside the command's
// transaction, after the handler. An error refuses the command. The rules of Handle apply.
type CreationCheck func(a *Apply, name string) error

// OnCreate adds a check for the resources that the commands of all modules create.
func (r *Registry) OnCreate(check CreationCheck) { r.creationChecks = append(r.creationChecks, check) }

func (r *Registry) checkCreated(a *Apply) error {
	for _, c := range a.touched {
		if c.Verb != Created {
			continue
		}
		for _, check := range r.creationChecks {
			if err := check(a, c.Resource); err != nil {
				return err
			}
		}
	}
	return nil
}
